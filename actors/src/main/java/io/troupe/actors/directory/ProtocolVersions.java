package io.troupe.actors.directory;

/**
 * Version numbers of the messages and stored formats. Each release supports all versions up to its
 * {@link #NEWEST}. A cluster uses the highest version that every node supports, including offline
 * nodes, and never goes back ({@link DirectoryView#protocol()}). A gateway-only node stops counting
 * after {@code troupe.osd.replace-after} offline.
 *
 * <p>A record that only gains {@link io.troupe.actors.schema.AddedInLaterRelease} components needs
 * no new number. A new message, a new variant of a sealed type and a new stored format do: they are
 * sent and written only once the cluster has reached their number.
 */
public final class ProtocolVersions {
  /** The first version in which records can gain components. */
  public static final int FIRST = 1;

  /** Adds replica sets. */
  public static final int SETS = 2;

  /** Adds draining of OSDs. */
  public static final int DRAINING = 3;

  /** Adds write replay: the OSDs of a set record with each commit which writes it includes. */
  public static final int REWRITES = 4;

  /** Adds migration of file data between OSDs. */
  public static final int MOVES = 5;

  /** Adds a per-directory replica count for new files. */
  public static final int DIRECTORY_REPLICAS = 6;

  /** Adds POSIX ACLs. */
  public static final int ACLS = 7;

  /** Adds unnamed files (O_TMPFILE). */
  public static final int UNNAMED_FILES = 8;

  /** Adds renames that leave a whiteout. */
  public static final int WHITEOUTS = 9;

  /** Adds file locks across clients. */
  public static final int LOCKS = 10;

  /** Adds the reverse lookup of an inode's name. */
  public static final int NAMES = 11;

  /** Adds changing a volume's metadata durability. */
  public static final int DURABILITY = 12;

  /** Adds OSD messages that delete many files or deallocate many ranges. */
  public static final int BULK = 13;

  /** Adds delegations and change notifications. */
  public static final int DELEGATIONS = 14;

  /** Adds restricted keys, subtrees, quotas and the audit log. */
  public static final int GRANTS = 15;

  /** Adds batches of data and namespace changes, and writes that include their sync. */
  public static final int BULK_TRANSFERS = 16;

  /**
   * Adds size marks: an fsync can leave the file's size at the OSD, and MRCs recover it from there.
   */
  public static final int SIZE_MARKS = 17;

  /**
   * Adds durable sessions, self-repairing set members, witnesses and migrations that mirror writes.
   */
  public static final int RESILIENCE = 18;

  /** Adds snapshots. */
  public static final int SNAPSHOTS = 19;

  /** Adds erasure codes, node labels and the policies of volumes. */
  public static final int CODES = 20;

  /** Adds sites and read-only replicas. */
  public static final int SITES = 21;

  /** Release 0.4. Adds the replay of buffered changes, and EIO for blocks that were lost. */
  public static final int SAFE_WRITE_BACK = 22;

  public static final int NEWEST = SAFE_WRITE_BACK;

  private ProtocolVersions() {}
}
