package io.troupe.actors.policy;

import java.util.List;
import java.util.Map;

/**
 * The placement policy {@code label:KEY=VALUE,...}: like {@link FreeSpacePlacement}, among the OSDs
 * that have all those labels.
 */
public final class LabelPlacement implements PlacementPolicy {
  public static final String NAME = "label";

  @Override
  public String name() {
    return NAME;
  }

  @Override
  public Map<OsdInfo, Double> weigh(List<OsdInfo> osds, String argument) {
    Map<String, String> required = requiredLabels(argument);
    return new FreeSpacePlacement()
        .weigh(
            osds.stream()
                .filter(osd -> osd.labels().entrySet().containsAll(required.entrySet()))
                .toList(),
            "");
  }

  /**
   * Parses the policy's argument, and sorts the labels by key.
   *
   * @throws IllegalArgumentException if it is malformed
   */
  public static Map<String, String> requiredLabels(String argument) {
    List<String> labels = NodeLabels.split(argument);
    if (labels.isEmpty()) {
      throw new IllegalArgumentException(
          "placement policy label needs a label, as in label:disk=ssd");
    }
    return NodeLabels.parse(labels, "placement policy label");
  }
}
