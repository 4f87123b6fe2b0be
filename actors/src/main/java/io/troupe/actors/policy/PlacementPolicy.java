package io.troupe.actors.policy;

import java.util.List;
import java.util.Map;

/**
 * Chooses the OSDs that store a volume's data, by giving each a weight. New files go to OSDs, or to
 * replica sets, in proportion to their weights; a set has the lowest weight of its members. The
 * members of sets and the shards of erasure codes are chosen among the OSDs with a positive weight,
 * spread over hosts and zones.
 *
 * <p>Nodes ask when the cluster changes and every few seconds, not for each file. If the policy
 * throws, hangs or gives an invalid answer, the node reports that and uses {@link
 * FreeSpacePlacement}.
 */
@PolicyInterface(PolicyKind.PLACEMENT)
public interface PlacementPolicy extends Policy {
  /**
   * Weighs the OSDs. Nodes ask independently, so the answer should depend only on the arguments.
   *
   * @param osds all OSDs of the cluster, or of the volume's sites if it names any; not empty.
   *     Offline, draining and full ones get no data, whatever their weight
   * @param argument the text after the colon of {@code --placement NAME:ARGUMENT}; may be empty
   * @return finite weights, none negative and at least one positive. An OSD that is omitted or has
   *     weight 0 gets no new data
   */
  Map<OsdInfo, Double> weigh(List<OsdInfo> osds, String argument);
}
