package io.troupe.actors.directory;

/**
 * Version numbers of the messages and stored formats, one for each release. Development builds used
 * the numbers in between, which a stopped cluster can still store. A cluster uses the highest
 * version that every node supports, including offline nodes, and never goes back ({@link
 * ClusterView#protocol()}). A gateway-only node stops counting after {@code
 * troupe.osd.replace-after} offline.
 *
 * <p>A record that only gains {@link io.troupe.actors.schema.AddedInLaterRelease} components needs
 * no new number. A new message, a new variant of a sealed type and a new stored format do: they are
 * sent and written only once the cluster has enabled their {@link ClusterFeature}.
 */
public final class ProtocolVersions {
  /**
   * Stands for release 0.1, which had no number, and for a cluster whose number is not known yet.
   */
  public static final int FIRST = 1;

  /** The oldest release whose nodes and clients work with this one. */
  public static final int RELEASE_0_2 = 15;

  public static final int RELEASE_0_3 = 21;

  public static final int RELEASE_0_4 = 22;

  public static final int NEWEST = RELEASE_0_4;

  private ProtocolVersions() {}
}
