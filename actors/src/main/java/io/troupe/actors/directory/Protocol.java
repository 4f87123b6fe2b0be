package io.troupe.actors.directory;

/**
 * What processes say to each other and store, as a number: each version of Troupe speaks all up to
 * its {@link #NEWEST}. A cluster uses the highest that every node knows, those that are away
 * included, and never a lower one again ({@link DirectoryView#protocol()}). One that is only a
 * gateway counts no more when it was away for {@code troupe.osd.replace-after}.
 *
 * <p>A record that only gains {@link io.troupe.actors.serialization.Added} components needs no new
 * number. A new message, a new kind of a sealed type and a new stored format do: they are sent and
 * written where the cluster has come to their number.
 */
public final class Protocol {
  /** The first in which records can grow. */
  public static final int FIRST = 1;

  /** In which several OSDs keep the same content. */
  public static final int SETS = 2;

  /** In which OSDs can be drained. */
  public static final int DRAINING = 3;

  /** In which OSDs of a set note with each commit what has been written, and take it again. */
  public static final int REWRITES = 4;

  /** In which the content of a file moves from one OSD to another. */
  public static final int MOVES = 5;

  /** In which directories say how many replicas new files have. */
  public static final int DIRECTORY_REPLICAS = 6;

  /** In which MRCs keep access control lists. */
  public static final int ACLS = 7;

  /** In which files are made without a name. */
  public static final int UNNAMED_FILES = 8;

  /** In which a rename leaves a whiteout behind. */
  public static final int WHITEOUTS = 9;

  /** In which several clients lock the same file. */
  public static final int LOCKS = 10;

  /** In which MRCs look for the name of an inode. */
  public static final int NAMES = 11;

  /** In which the durability of a volume is changed. */
  public static final int DURABILITY = 12;

  /** In which one message has an OSD delete many files, or give many ranges back. */
  public static final int BULK = 13;

  /** In which mounts hold delegations, and changes can be watched. */
  public static final int DELEGATIONS = 14;

  /** In which keys have grants, and volumes trees, quotas and an audit log. */
  public static final int GRANTS = 15;

  /** In which content and name changes travel in batches, and a write can carry its sync. */
  public static final int BULK_TRANSFERS = 16;

  /** In which an fsync can leave the file's size to the OSD, and MRCs recover it from there. */
  public static final int SIZE_MARKS = 17;

  /** Adds durable sessions, self-healing set members, witnesses and mirrored moves. */
  public static final int RESILIENCE = 18;

  public static final int NEWEST = RESILIENCE;

  private Protocol() {}
}
