package io.troupe.csi;

import io.grpc.Status;
import io.troupe.csi.protocol.Csi;
import java.util.EnumSet;
import java.util.Map;
import java.util.Optional;
import java.util.TreeSet;
import java.util.stream.Stream;

/** Translates what Kubernetes asks of a claim into the flags of mount(2). */
final class MountOptions {
  static final long READ_ONLY = 1;

  /** All claims share one mount, so only the options of a bind mount can differ. */
  private static final Map<String, Long> FLAGS =
      Map.of("rw", 0L, "ro", READ_ONLY, "nosuid", 2L, "nodev", 4L, "noexec", 8L, "noatime", 1024L);

  private MountOptions() {}

  /** Returns why the driver cannot provide a capability, if it cannot. */
  static Optional<String> objection(Csi.VolumeCapability capability) {
    if (!capability.hasMount()) {
      return Optional.of("a claim is a directory; use volumeMode: Filesystem");
    }
    return capability.getMount().getMountFlagsList().stream()
        .filter(option -> !FLAGS.containsKey(option))
        .findFirst()
        .map(
            option ->
                "the mount option %s is not one of %s"
                    .formatted(option, new TreeSet<>(FLAGS.keySet())));
  }

  /** Like a mount of the volume, a claim is always {@code nosuid} and {@code nodev}. */
  static long flags(Csi.VolumeCapability capability, boolean isReadOnly) {
    objection(capability).ifPresent(text -> CsiCalls.require(false, Status.INVALID_ARGUMENT, text));
    boolean isReader =
        EnumSet.of(
                Csi.VolumeCapability.AccessMode.Mode.SINGLE_NODE_READER_ONLY,
                Csi.VolumeCapability.AccessMode.Mode.MULTI_NODE_READER_ONLY)
            .contains(capability.getAccessMode().getMode());
    return Stream.concat(
            capability.getMount().getMountFlagsList().stream(),
            Stream.of("nosuid", "nodev", isReadOnly || isReader ? "ro" : "rw"))
        .mapToLong(option -> FLAGS.getOrDefault(option, 0L))
        .reduce(0, (a, b) -> a | b);
  }
}
