package io.troupe.actors.policy;

import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * The default placement policy, {@code free-space}: an OSD's weight is its free space, reduced if
 * it is busy.
 */
public final class FreeSpacePlacement implements PlacementPolicy {
  public static final String NAME = "free-space";

  /**
   * Divides the weight of the busiest OSD. It still gets some files: load reports are seconds old,
   * and all MRCs would otherwise choose the same idle OSD.
   */
  private static final double MAX_LOAD_PENALTY = 4;

  /** Any disk sustains this rate. If all OSDs are below it, load differences count less. */
  private static final int BUSY_MIB_PER_SECOND = 64;

  @Override
  public String name() {
    return NAME;
  }

  /** Gives every OSD a positive weight, even a full one. */
  @Override
  public Map<OsdInfo, Double> weigh(List<OsdInfo> osds, String argument) {
    int busiest =
        osds.stream()
            .filter(OsdInfo::isOnline)
            .mapToInt(OsdInfo::loadMibPerSecond)
            .reduce(BUSY_MIB_PER_SECOND, Math::max);
    Map<OsdInfo, Double> weights = new HashMap<>();
    for (OsdInfo osd : osds) {
      weights.put(
          osd,
          Math.max(1, osd.freeBytes())
              / (1 + (MAX_LOAD_PENALTY - 1) * osd.loadMibPerSecond() / busiest));
    }
    return weights;
  }
}
