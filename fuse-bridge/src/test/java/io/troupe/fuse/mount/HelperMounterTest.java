package io.troupe.fuse.mount;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.troupe.fuse.transport.DeviceChannel;
import io.troupe.testkit.Prerequisite;
import io.troupe.testkit.Requires;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests unprivileged mounting with fusermount3, which also works for root. */
@Timeout(30)
@Requires({Prerequisite.FUSE_DEVICE, Prerequisite.FUSERMOUNT})
class HelperMounterTest {
  private static final MountOptions OPTIONS =
      new MountOptions(
          "troupe:a,b\\c",
          Optional.empty(),
          Set.of(Restriction.READ_ONLY, Restriction.NO_SETUID, Restriction.NO_DEVICES));

  @TempDir Path directory;

  private final HelperMounter mounter = new HelperMounter();

  @Test
  void handsTheDescriptorOver() throws IOException {
    DeviceChannel channel = mounter.mount(directory, OPTIONS);

    assertThat(channel.fd()).isPositive();
    assertThat(MountInfo.read().at(directory))
        .hasValueSatisfying(
            e -> {
              assertThat(e.type()).isEqualTo(MountPoint.TYPE);
              assertThat(e.source()).isEqualTo("troupe:a,b\\c");
            });
    channel.close();
    mounter.unmount(directory, true);
    assertThat(MountInfo.read().at(directory)).isEmpty();
    mounter.unmount(directory, false);
  }

  @Test
  void repeatsWhatTheProgramSays() {
    Path missing = directory.resolve("missing");

    assertThatThrownBy(() -> mounter.mount(missing, OPTIONS))
        .isInstanceOf(MountException.class)
        .hasMessageContaining("cannot mount troupe:")
        .hasMessageContaining("No such file or directory");
  }

  @Test
  void detachesWhatADeadServerLeft() throws IOException {
    mounter.mount(directory, OPTIONS).close();

    Path path = MountPoint.prepare(directory, mounter);

    assertThat(path).isEqualTo(directory.toRealPath());
    assertThat(MountInfo.read().at(path)).isEmpty();
  }
}
