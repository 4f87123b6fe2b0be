package io.troupe.fuse.mount;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.troupe.fuse.transport.FuseDeviceChannel;
import io.troupe.testkit.RequiresTestPrerequisite;
import io.troupe.testkit.TestPrerequisite;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests unprivileged mounting with fusermount3, which also works for root. */
@Timeout(30)
@RequiresTestPrerequisite({TestPrerequisite.FUSE_DEVICE, TestPrerequisite.FUSERMOUNT})
class FusermountMounterTest {
  private static final MountOptions OPTIONS =
      new MountOptions(
          "troupe:a,b\\c",
          Optional.empty(),
          Set.of(MountFlag.READ_ONLY, MountFlag.NO_SETUID, MountFlag.NO_DEVICES),
          false);

  @TempDir Path directory;

  private final FusermountMounter mounter = new FusermountMounter();

  @Test
  void handsTheDescriptorOver() throws IOException {
    FuseDeviceChannel channel = mounter.mount(directory, OPTIONS);

    assertThat(channel.fd()).isPositive();
    assertThat(ProcMountInfo.read().at(directory))
        .hasValueSatisfying(
            e -> {
              assertThat(e.type()).isEqualTo(MountPointValidator.TYPE);
              assertThat(e.source()).isEqualTo("troupe:a,b\\c");
            });
    channel.close();
    mounter.unmount(directory, true);
    assertThat(ProcMountInfo.read().at(directory)).isEmpty();
    mounter.unmount(directory, false);
  }

  @Test
  void reportsTheErrorOutputOfFusermount() {
    Path missing = directory.resolve("missing");

    assertThatThrownBy(() -> mounter.mount(missing, OPTIONS))
        .isInstanceOf(MountException.class)
        .hasMessageContaining("cannot mount troupe:")
        .hasMessageContaining("No such file or directory");
  }

  @Test
  void detachesAStaleMount() throws IOException {
    mounter.mount(directory, OPTIONS).close();

    Path path = MountPointValidator.prepare(directory, mounter);

    assertThat(path).isEqualTo(directory.toRealPath());
    assertThat(ProcMountInfo.read().at(path)).isEmpty();
  }
}
