package io.troupe.fuse.mount;

import io.troupe.fuse.libc.MountSyscalls;
import io.troupe.fuse.transport.FuseDeviceChannel;
import java.io.IOException;
import java.nio.file.Path;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Mounts with mount(2) and umount2(2), which requires root. */
final class SyscallMounter implements Mounter {
  private static final Logger LOG = LoggerFactory.getLogger(SyscallMounter.class);

  private static final int EPERM = 1;
  private static final int EBUSY = 16;
  private static final int ENODEV = 19;
  private static final int EINVAL = 22;

  private static final int UMOUNT_NOFOLLOW = 8;

  SyscallMounter() {
    UnmountThread.start();
  }

  @Override
  public FuseDeviceChannel mount(Path directory, MountOptions options) throws IOException {
    long flags = MountFlag.flags(options.restrictions());
    if (options.blockDevice()) {
      FuseDeviceChannel channel = FuseDeviceChannel.open();
      try {
        BlockDeviceMount.mount(options.source(), directory, flags, data(channel, options));
        return channel;
      } catch (IOException e) {
        channel.close();
        LOG.info(
            "event=no-block-device cause=\"{}\" effect=\"sync(2) does not flush this mount\"",
            e.getMessage());
      }
    }
    FuseDeviceChannel channel = FuseDeviceChannel.open();
    int r =
        MountSyscalls.mount(
            options.source(),
            directory.toString(),
            MountPointValidator.TYPE,
            flags,
            data(channel, options));
    if (r < 0) {
      channel.close();
      throw new MountException(
          "cannot mount "
              + options.source()
              + " on "
              + directory
              + switch (-r) {
                case EPERM -> ": not permitted; a container needs the capability SYS_ADMIN";
                case ENODEV -> ": the kernel has no FUSE; load it with modprobe fuse";
                default -> ": errno " + -r;
              });
    }
    return channel;
  }

  private static String data(FuseDeviceChannel channel, MountOptions options) {
    return "fd="
        + channel.fd()
        + ",rootmode=40000,user_id="
        + MountSyscalls.effectiveUser()
        + ",group_id="
        + MountSyscalls.effectiveGroup()
        + ",default_permissions"
        + (options.allowOther().orElse(true) ? ",allow_other" : "");
  }

  @Override
  public void unmount(Path directory, boolean detach) throws IOException {
    int r =
        UnmountThread.unmount(directory, UMOUNT_NOFOLLOW | (detach ? MountSyscalls.MNT_DETACH : 0));
    switch (-r) {
      // EINVAL: nothing is mounted there any more.
      case 0, EINVAL -> {}
      case EBUSY -> throw new BusyException(directory);
      default -> throw new IOException("cannot unmount " + directory + ": errno " + -r);
    }
  }
}
