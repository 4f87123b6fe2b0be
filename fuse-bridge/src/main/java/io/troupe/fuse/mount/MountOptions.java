package io.troupe.fuse.mount;

import java.util.Optional;
import java.util.Set;

/**
 * The options for mounting a volume. The kernel always checks permissions itself
 * (default_permissions).
 *
 * @param source the source shown in the mount table
 * @param allowOther whether other users may access the mount; if empty, only when root mounts
 * @param restrictions the mount flags; nosuid and nodev always apply unless root mounts
 * @param blockDevice whether root mounts as a {@link BlockDeviceMount} where it can
 */
public record MountOptions(
    String source, Optional<Boolean> allowOther, Set<MountFlag> restrictions, boolean blockDevice) {
  public MountOptions {
    restrictions = Set.copyOf(restrictions);
  }
}
