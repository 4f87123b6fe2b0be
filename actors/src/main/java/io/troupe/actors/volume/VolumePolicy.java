package io.troupe.actors.volume;

import io.troupe.actors.fs.StripingPolicy;
import io.troupe.actors.serialization.Added;
import java.util.Optional;

/**
 * What is decided when a volume is made; its durability may be changed later.
 *
 * @param striping of new files
 * @param rootMode permission bits of the root directory
 * @param durability empty where each node and client goes by its own {@code troupe.mrc.durability}:
 *     in volumes of earlier versions, and until the DIR has decided for a new one
 * @param replicas how many OSDs have each object of a new file
 */
public record VolumePolicy(
    StripingPolicy striping,
    int rootMode,
    int rootUid,
    int rootGid,
    @Added Optional<MetadataDurability> durability,
    @Added int replicas) {
  public VolumePolicy {
    replicas = Math.max(1, replicas);
  }

  /** One copy of everything. */
  public VolumePolicy(
      StripingPolicy striping,
      int rootMode,
      int rootUid,
      int rootGid,
      Optional<MetadataDurability> durability) {
    this(striping, rootMode, rootUid, rootGid, durability, 1);
  }

  /** One that leaves the durability to the DIR. */
  public VolumePolicy(StripingPolicy striping, int rootMode, int rootUid, int rootGid) {
    this(striping, rootMode, rootUid, rootGid, Optional.empty());
  }

  public VolumePolicy with(MetadataDurability newDurability) {
    return new VolumePolicy(
        striping, rootMode, rootUid, rootGid, Optional.of(newDurability), replicas);
  }

  /** The same with so many copies of new files' objects. */
  public VolumePolicy withReplicas(int copies) {
    return new VolumePolicy(striping, rootMode, rootUid, rootGid, durability, copies);
  }
}
