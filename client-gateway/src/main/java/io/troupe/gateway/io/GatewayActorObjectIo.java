package io.troupe.gateway.io;

import io.troupe.actors.ask.AsyncResultCombinators;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.stream.ObjectIoResult;
import io.troupe.actors.stream.ObjectRequest;
import io.troupe.gateway.actor.GatewayMailbox;
import java.lang.foreign.MemorySegment;
import java.time.Duration;
import java.util.concurrent.CompletionStage;

/**
 * Sends requests outside a gateway actor, and delivers the OSDs' replies to the actor. Inside the
 * actor an {@link OsdId} names the part of a file; outside, the file id does.
 */
record GatewayActorObjectIo(ObjectIo delegate, GatewayMailbox mailbox, Timer timer)
    implements ObjectIo {
  @Override
  public CompletionStage<Result<ObjectIoResult>> transfer(
      OsdId osd, ObjectRequest request, MemorySegment memory, Duration timeout) {
    if (osd.part() != 0) {
      return transfer(osd.store(), request.inPart(osd.part()), memory, timeout);
    }
    if (BatchingObjectIo.collects(request)) {
      return mailbox.pipeIn(delegate.transfer(osd, request, memory, timeout));
    }
    long begunNanos = timer.nanos();
    return mailbox.offload(
        () -> {
          // The timeout applies twice, and a lease may end with it.
          Duration left = timeout.minusNanos((timer.nanos() - begunNanos) / 2);
          return left.isNegative()
              ? AsyncResultCombinators.failed(
                  Errno.ETIMEDOUT, "the request to OSD " + osd + " timed out before it was sent")
              : delegate.transfer(osd, request, memory, left);
        });
  }

  @Override
  public boolean isAlive(OsdId osd) {
    return delegate.isAlive(osd.store());
  }
}
