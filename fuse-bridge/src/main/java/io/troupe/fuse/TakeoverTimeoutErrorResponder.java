package io.troupe.fuse;

import io.troupe.actors.errors.Errno;
import io.troupe.fuse.protocol.FuseOpcode;
import io.troupe.fuse.takeover.HandoverFileDescriptors;
import io.troupe.fuse.transport.FuseDeviceChannel;
import io.troupe.fuse.transport.FuseRequest;
import io.troupe.fuse.transport.FuseRequestPool;
import io.troupe.fuse.transport.FuseRequestReader;
import io.troupe.fuse.transport.KernelNotifier;
import java.time.Duration;

/** Fails the calls on a mount whose takeover has waited too long for the cluster. */
public final class TakeoverTimeoutErrorResponder {
  /** Long enough to empty the kernel's queue. */
  private static final Duration PERIOD = Duration.ofSeconds(1);

  private TakeoverTimeoutErrorResponder() {}

  /** Answers the waiting calls with EIO. The process must exit afterwards, to stop the reader. */
  public static void failWaitingCalls(HandoverFileDescriptors inherited)
      throws InterruptedException {
    FuseDeviceChannel channel = FuseDeviceChannel.of(inherited.channels().getFirst());
    KernelNotifier kernel = new KernelNotifier();
    kernel.start(channel);
    if (kernel.resend()) {
      Thread.ofPlatform()
          .daemon()
          .name("fuse-outage")
          .start(
              new FuseRequestReader(
                  channel, new FuseRequestPool(1), TakeoverTimeoutErrorResponder::answer))
          .join(PERIOD);
    }
  }

  /** The kernel would not repeat a failed release or unlock, so these wait for the next process. */
  private static void answer(FuseRequest request) {
    int opcode = request.opcode();
    if (FuseOpcode.hasNoReply(opcode)
        || opcode == FuseOpcode.RELEASE
        || opcode == FuseOpcode.SETLK
        || opcode == FuseOpcode.SETLKW) {
      request.noReply();
    } else {
      request.fail(Errno.EIO);
    }
  }
}
