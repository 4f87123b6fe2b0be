package io.troupe.actors.directory;

import io.troupe.actors.fs.ErasureCode;
import io.troupe.actors.fs.Redundancy;
import io.troupe.actors.policy.FreeSpacePlacement;
import io.troupe.actors.policy.LocalFirstReplicaSelection;
import io.troupe.actors.policy.PolicyKind;
import java.util.List;
import java.util.Optional;

/**
 * The policies that a volume names. Each is {@code NAME} or {@code NAME:ARGUMENT}, and empty for
 * the default.
 *
 * @param placement chooses the OSDs of its data. It begins with the volume's {@link #sites} if
 *     there are any; {@link #of} returns the policy alone
 * @param replicaSelection chooses the copy that a client reads
 * @param authorization may refuse requests; by default there is none
 * @param code the erasure code that the volume was created with. It replaces the replica count as
 *     the default of new files, and never changes, because clients reserve places for files in
 *     advance
 */
public record VolumePolicyNames(
    String placement, String replicaSelection, String authorization, Optional<ErasureCode> code) {
  public static final VolumePolicyNames DEFAULT = new VolumePolicyNames("", "", "");

  /** Names the policies of a volume without an erasure code. */
  public VolumePolicyNames(String placement, String replicaSelection, String authorization) {
    this(placement, replicaSelection, authorization, Optional.empty());
  }

  public VolumePolicyNames withCode(ErasureCode other) {
    return new VolumePolicyNames(placement, replicaSelection, authorization, Optional.of(other));
  }

  /**
   * Returns the {@link Redundancy#number} of new files in directories that have none of their own.
   */
  public int defaultRedundancy(int replicas) {
    return code.map(c -> Redundancy.of(c).number()).orElse(replicas);
  }

  /** Returns a copy with another placement policy and the same sites. */
  public VolumePolicyNames withPlacement(String other) {
    return new VolumePolicyNames(sites().toPlacement(other), replicaSelection, authorization, code);
  }

  /** Returns the sites of the volume's data and metadata. */
  public SiteList sites() {
    return SiteList.inPlacement(placement);
  }

  /** Returns a copy with other sites, which need {@link ProtocolVersions#SITES}. */
  public VolumePolicyNames withSites(SiteList other) {
    return new VolumePolicyNames(
        other.toPlacement(of(PolicyKind.PLACEMENT)), replicaSelection, authorization, code);
  }

  public VolumePolicyNames withReplicaSelection(String other) {
    return new VolumePolicyNames(placement, other, authorization, code);
  }

  public VolumePolicyNames withAuthorization(String other) {
    return new VolumePolicyNames(placement, replicaSelection, other, code);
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

  /** The kinds of policies that a volume names. */
  public static final List<PolicyKind> KINDS =
      List.of(PolicyKind.PLACEMENT, PolicyKind.REPLICA_SELECTION, PolicyKind.AUTHORIZATION);

  /** Returns the policy of one of the {@link #KINDS}. */
  public String of(PolicyKind kind) {
    return switch (kind) {
      case PLACEMENT -> SiteList.policyInPlacement(placement);
      case REPLICA_SELECTION -> replicaSelection;
      case AUTHORIZATION -> authorization;
      case AUTHENTICATION, USER_MAPPING -> throw notOfVolumes(kind);
    };
  }

  /** Returns a copy with another policy of one of the {@link #KINDS}. */
  public VolumePolicyNames with(PolicyKind kind, String policy) {
    return switch (kind) {
      case PLACEMENT -> withPlacement(policy);
      case REPLICA_SELECTION -> withReplicaSelection(policy);
      case AUTHORIZATION -> withAuthorization(policy);
      case AUTHENTICATION, USER_MAPPING -> throw notOfVolumes(kind);
    };
  }

  /** Returns the name of the default policy of one of the {@link #KINDS}. */
  public static String defaultName(PolicyKind kind) {
    return new VolumePolicyNames(FreeSpacePlacement.NAME, LocalFirstReplicaSelection.NAME, "none")
        .of(kind);
  }

  private static IllegalArgumentException notOfVolumes(PolicyKind kind) {
    return new IllegalArgumentException("a volume has no " + kind.label() + " policy");
  }
}
