package io.troupe.fuse;

import io.troupe.actors.errors.Errno;
import io.troupe.fuse.estate.Inheritance;
import io.troupe.fuse.protocol.Opcode;
import io.troupe.fuse.transport.DeviceChannel;
import io.troupe.fuse.transport.Notifier;
import io.troupe.fuse.transport.Reader;
import io.troupe.fuse.transport.Request;
import io.troupe.fuse.transport.RequestPool;
import java.time.Duration;

/** Fails the calls on a mount whose takeover has waited too long for the cluster. */
public final class Outage {
  /** Long enough to empty the kernel's queue. */
  private static final Duration PERIOD = Duration.ofSeconds(1);

  private Outage() {}

  /** Answers the waiting calls with EIO. The process must exit afterwards, to stop the reader. */
  public static void failWaitingCalls(Inheritance left) throws InterruptedException {
    DeviceChannel channel = DeviceChannel.of(left.channels().getFirst());
    Notifier kernel = new Notifier();
    kernel.begin(channel);
    if (kernel.resend()) {
      Thread.ofPlatform()
          .daemon()
          .name("fuse-outage")
          .start(new Reader(channel, new RequestPool(1), Outage::answer))
          .join(PERIOD);
    }
  }

  /** The kernel would not repeat a failed release or unlock, so these wait for the next process. */
  private static void answer(Request request) {
    int opcode = request.opcode();
    if (Opcode.hasNoReply(opcode)
        || opcode == Opcode.RELEASE
        || opcode == Opcode.SETLK
        || opcode == Opcode.SETLKW) {
      request.noReply();
    } else {
      request.fail(Errno.EIO);
    }
  }
}
