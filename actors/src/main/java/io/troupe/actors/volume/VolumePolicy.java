package io.troupe.actors.volume;

import io.troupe.actors.fs.StripingPolicy;
import io.troupe.actors.serialization.Added;
import java.util.Arrays;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * What is decided when a volume is made; its durability may be changed later.
 *
 * @param striping of new files
 * @param rootMode permission bits of the root directory
 * @param durability empty where each node and client goes by its own {@code troupe.mrc.durability}:
 *     in volumes of earlier versions, and until the DIR has decided for a new one
 * @param replicas how many OSDs have each object of a new file
 * @param hasDefaultReplicas whether the caller has not chosen {@code replicas}; the client then
 *     chooses them when it creates the volume
 */
public record VolumePolicy(
    StripingPolicy striping,
    int rootMode,
    int rootUid,
    int rootGid,
    @Added Optional<MetadataDurability> durability,
    @Added int replicas,
    @Added Set<VolumeFeature> features,
    @Added boolean hasDefaultReplicas) {
  public VolumePolicy {
    replicas = Math.max(1, replicas);
    features = Set.copyOf(features);
  }

  /** With an explicit number of replicas. */
  public VolumePolicy(
      StripingPolicy striping,
      int rootMode,
      int rootUid,
      int rootGid,
      Optional<MetadataDurability> durability,
      int replicas,
      Set<VolumeFeature> features) {
    this(striping, rootMode, rootUid, rootGid, durability, replicas, features, false);
  }

  /** Without features. */
  public VolumePolicy(
      StripingPolicy striping,
      int rootMode,
      int rootUid,
      int rootGid,
      Optional<MetadataDurability> durability,
      int replicas) {
    this(striping, rootMode, rootUid, rootGid, durability, replicas, Set.of());
  }

  /** With the default number of replicas, see {@code troupe.volume.replicas}. */
  public VolumePolicy(
      StripingPolicy striping,
      int rootMode,
      int rootUid,
      int rootGid,
      Optional<MetadataDurability> durability) {
    this(striping, rootMode, rootUid, rootGid, durability, 1, Set.of(), true);
  }

  /** One that leaves the durability to the DIR. */
  public VolumePolicy(StripingPolicy striping, int rootMode, int rootUid, int rootGid) {
    this(striping, rootMode, rootUid, rootGid, Optional.empty());
  }

  public VolumePolicy with(MetadataDurability newDurability) {
    return new VolumePolicy(
        striping,
        rootMode,
        rootUid,
        rootGid,
        Optional.of(newDurability),
        replicas,
        features,
        hasDefaultReplicas);
  }

  /** The same with so many copies of new files' objects. */
  public VolumePolicy withReplicas(int copies) {
    return new VolumePolicy(striping, rootMode, rootUid, rootGid, durability, copies, features);
  }

  /** The same with or without that. */
  public VolumePolicy with(VolumeFeature feature, boolean isOn) {
    Set<VolumeFeature> all =
        Arrays.stream(VolumeFeature.values())
            .filter(f -> f == feature ? isOn : features.contains(f))
            .collect(Collectors.toSet());
    return new VolumePolicy(
        striping, rootMode, rootUid, rootGid, durability, replicas, all, hasDefaultReplicas);
  }
}
