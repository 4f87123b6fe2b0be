package io.troupe.osd.coding;

import io.troupe.actors.id.NodeId;

/**
 * An OSD as a place for shards.
 *
 * @param zone its failure domain; empty if that is its host
 * @param freeBytes the space that it has last reported, without its reserves
 * @param isEligible whether the set's placement policy allows shards here
 * @param process changes when the OSD restarts, after which it may have lost files
 * @param site where the OSD is among the sites of the set
 * @param siteName its site, even if the set has no sites
 * @param recoveryReserveBytes the size of its recovery reserve, which may be in use
 */
public record ShardHost(
    NodeId osd,
    State state,
    String host,
    String zone,
    long freeBytes,
    boolean isEligible,
    long process,
    Site site,
    String siteName,
    long recoveryReserveBytes) {
  /**
   * One of the sites of a set.
   *
   * @param rank its position among them. The first gets the data shards, so that reads there stay
   *     local
   * @param shards how many shards of a stripe belong there
   */
  public record Site(int rank, int shards) {
    /** For a set without sites. */
    public static final Site ANY = new Site(0, Integer.MAX_VALUE);
  }

  /** What the cluster knows of an OSD. */
  public enum State {
    UP,
    /** Online, but draining or with a failing disk. Its shards are moved. */
    LEAVING,
    /** Offline, and expected back. */
    AWAY,
    /** Offline for too long. Its shards are rebuilt elsewhere. */
    GONE,
    /** Decommissioned: data that only this OSD had is given up. */
    REMOVED;

    boolean isOnline() {
      return this == UP || this == LEAVING;
    }
  }

  /** Stands for an OSD that the registry does not list. */
  static ShardHost unknown(NodeId osd) {
    return new ShardHost(
        osd, State.GONE, osd.toString(), "", 0, false, 0, ShardHost.Site.ANY, "", 0);
  }
}
