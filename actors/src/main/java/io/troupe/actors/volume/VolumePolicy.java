package io.troupe.actors.volume;

import io.troupe.actors.fs.StripingPolicy;
import io.troupe.actors.schema.AddedInLaterRelease;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * The settings chosen when a volume is created. The durability can be changed later.
 *
 * @param striping the striping of new files
 * @param rootMode permission bits of the root directory
 * @param durability empty if each node and client uses its own {@code troupe.mrc.durability}: in
 *     volumes of older releases, and in a new one until the DIR has chosen
 * @param replicas how many OSDs store each object of a new file
 */
public record VolumePolicy(
    StripingPolicy striping,
    int rootMode,
    int rootUid,
    int rootGid,
    @AddedInLaterRelease Optional<MetadataDurability> durability,
    @AddedInLaterRelease int replicas,
    @AddedInLaterRelease Set<VolumeFeature> features) {

  /**
   * Marks a replica count that the caller has not chosen. It reads and compares as 1. A further
   * component would break the record patterns in users' programs.
   */
  private static final int UNCHOSEN = Integer.MIN_VALUE;

  public VolumePolicy {
    replicas = replicas == UNCHOSEN ? UNCHOSEN : Math.max(1, replicas);
    features = Set.copyOf(features);
  }

  /** Creates a policy without features. */
  public VolumePolicy(
      StripingPolicy striping,
      int rootMode,
      int rootUid,
      int rootGid,
      Optional<MetadataDurability> durability,
      int replicas) {
    this(striping, rootMode, rootUid, rootGid, durability, replicas, Set.of());
  }

  /** Creates a policy with the default number of replicas, see {@code troupe.volume.replicas}. */
  public VolumePolicy(
      StripingPolicy striping,
      int rootMode,
      int rootUid,
      int rootGid,
      Optional<MetadataDurability> durability) {
    this(striping, rootMode, rootUid, rootGid, durability, UNCHOSEN);
  }

  /** Creates a policy that lets the DIR choose the durability. */
  public VolumePolicy(StripingPolicy striping, int rootMode, int rootUid, int rootGid) {
    this(striping, rootMode, rootUid, rootGid, Optional.empty());
  }

  public VolumePolicy with(MetadataDurability newDurability) {
    return new VolumePolicy(
        striping, rootMode, rootUid, rootGid, Optional.of(newDurability), replicas, features);
  }

  /** Returns a copy with the given replica count for new files. */
  public VolumePolicy withReplicas(int copies) {
    return new VolumePolicy(striping, rootMode, rootUid, rootGid, durability, copies, features);
  }

  /** Returns a copy with a feature enabled or disabled. */
  public VolumePolicy with(VolumeFeature feature, boolean isOn) {
    Set<VolumeFeature> all =
        Arrays.stream(VolumeFeature.values())
            .filter(f -> f == feature ? isOn : features.contains(f))
            .collect(Collectors.toSet());
    return new VolumePolicy(striping, rootMode, rootUid, rootGid, durability, replicas, all);
  }

  @Override
  public int replicas() {
    return Math.max(1, replicas);
  }

  /** Whether the client chooses the number of replicas when it creates the volume. */
  public boolean hasDefaultReplicas() {
    return replicas == UNCHOSEN;
  }

  private List<Object> components() {
    return List.of(striping, rootMode, rootUid, rootGid, durability, replicas(), features);
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof VolumePolicy policy && components().equals(policy.components());
  }

  @Override
  public int hashCode() {
    return components().hashCode();
  }

  @Override
  public String toString() {
    return ("VolumePolicy[striping=%s, rootMode=%s, rootUid=%s, rootGid=%s, durability=%s,"
            + " replicas=%s, features=%s]")
        .formatted(striping, rootMode, rootUid, rootGid, durability, replicas(), features);
  }
}
