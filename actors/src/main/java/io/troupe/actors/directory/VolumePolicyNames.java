package io.troupe.actors.directory;

/**
 * The policies that a volume names. Each is {@code NAME} or {@code NAME:ARGUMENT}, and empty for
 * the default.
 *
 * @param placement chooses the OSDs of its data
 * @param replicaSelection chooses the copy that a client reads
 * @param authorization may refuse requests; by default there is none
 */
public record VolumePolicyNames(String placement, String replicaSelection, String authorization) {
  public static final VolumePolicyNames DEFAULT = new VolumePolicyNames("", "", "");

  public VolumePolicyNames withPlacement(String other) {
    return new VolumePolicyNames(other, replicaSelection, authorization);
  }

  public VolumePolicyNames withReplicaSelection(String other) {
    return new VolumePolicyNames(placement, other, authorization);
  }

  public VolumePolicyNames withAuthorization(String other) {
    return new VolumePolicyNames(placement, replicaSelection, other);
  }

  /** Returns the part of {@code NAME:ARGUMENT} before the colon. */
  public static String nameOf(String policy) {
    int colon = policy.indexOf(':');
    return colon < 0 ? policy : policy.substring(0, colon);
  }

  /** Returns the part of {@code NAME:ARGUMENT} after the colon; empty if there is none. */
  public static String argumentOf(String policy) {
    int colon = policy.indexOf(':');
    return colon < 0 ? "" : policy.substring(colon + 1);
  }
}
