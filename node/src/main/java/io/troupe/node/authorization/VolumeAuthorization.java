package io.troupe.node.authorization;

import io.troupe.actors.access.ClientKeyPermissions;
import io.troupe.actors.directory.RegisteredVolume;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.policy.AccessRequest;
import io.troupe.actors.policy.AuthorizationPolicy;
import io.troupe.actors.policy.PolicyGuard;
import io.troupe.actors.policy.PolicyRegistry;
import io.troupe.sharding.ClusterViewCache;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * The authorization policy that a volume names, on this node.
 *
 * @param policy the policy's name
 * @param guard empty if this node has not loaded the policy, which then refuses everything
 */
record VolumeAuthorization(
    String volumeName, String policy, Optional<PolicyGuard<AuthorizationPolicy>> guard) {
  /**
   * Returns the policy that binds a client; empty if the volume names none or the key is
   * unrestricted.
   */
  static Optional<VolumeAuthorization> of(
      ClientKeyPermissions grant,
      VolumeId volume,
      ClusterViewCache cluster,
      PolicyRegistry registry) {
    String policy = grant.isLimited() ? cluster.policies().volume(volume).authorization() : "";
    return policy.isEmpty()
        ? Optional.empty()
        : Optional.of(
            new VolumeAuthorization(
                cluster.view().volume(volume).map(RegisteredVolume::name).orElse(""),
                policy,
                registry.find(AuthorizationPolicy.class, policy)));
  }

  /**
   * Counts the leading groups in which the policy permits every request, in one call under its
   * guard. EAGAIN if the policy is too slow, and EIO if it is missing or fails.
   */
  CompletionStage<Result<Integer>> countPermitted(List<List<AccessRequest>> groups) {
    return guard
        .map(
            g ->
                g.<Integer>answer(
                    p ->
                        (int)
                            groups.stream()
                                .takeWhile(group -> group.stream().allMatch(p::permits))
                                .count(),
                    count -> Optional.empty()))
        .orElse(CompletableFuture.completedFuture(Result.failed(Errno.EIO)));
  }

  String refusal() {
    return "refused by " + this;
  }

  String fault() {
    return this
        + (guard.isPresent() ? " has failed" : " is missing on a node")
        + "; see troupe plugins list";
  }

  @Override
  public String toString() {
    return "the authorization policy " + policy + " of volume " + volumeName;
  }
}
