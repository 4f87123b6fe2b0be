package io.troupe.transport;

import static io.troupe.transport.ObjectStreamFrameHeader.FIRST_REPLY_STREAM;
import static io.troupe.transport.ObjectStreamFrameHeader.MAX_GREETING;
import static io.troupe.transport.ObjectStreamFrameHeader.MAX_PAYLOAD;
import static io.troupe.transport.ObjectStreamFrameHeader.MAX_TEXT;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.stream.ObjectRequest;
import io.troupe.actors.stream.ObjectRequest.AppendingWrite;
import io.troupe.actors.stream.ObjectRequest.Batch;
import io.troupe.actors.stream.ObjectRequest.CacheCall;
import io.troupe.actors.stream.ObjectRequest.CopyVersions;
import io.troupe.actors.stream.ObjectRequest.MarkLost;
import io.troupe.actors.stream.ObjectRequest.PresentCapability;
import io.troupe.actors.stream.ObjectRequest.Punch;
import io.troupe.actors.stream.ObjectRequest.Read;
import io.troupe.actors.stream.ObjectRequest.Replay;
import io.troupe.actors.stream.ObjectRequest.ReserveWrite;
import io.troupe.actors.stream.ObjectRequest.SyncedWrite;
import io.troupe.actors.stream.ObjectRequest.Write;
import io.troupe.actors.stream.ObjectTarget;

/**
 * The rules that a received frame of any version must meet. A violation is an {@link
 * IllegalArgumentException}.
 */
final class FrameValidator {
  private static final int MAX_WINDOW_BYTES = 1 << 30;
  private static final int MAX_WINDOW_REQUESTS = 1 << 16;
  private static final int MAX_ERRNO = 4095;

  private FrameValidator() {}

  static void check(FrameBody body, int payload) {
    if (payload < 0 || payload > MAX_PAYLOAD || !isValid(body, payload)) {
      throw new IllegalArgumentException(
          "the invalid frame " + body + " with a payload of " + payload + " bytes");
    }
  }

  static Errno errno(int code) {
    if (code < 1 || code > MAX_ERRNO) {
      throw new IllegalArgumentException("a reply with the invalid errno " + code);
    }
    return Errno.ofCode(code);
  }

  private static boolean isValid(FrameBody body, int payload) {
    return switch (body) {
      case FrameBody.Request r -> isValid(r.request(), payload) && suitsTarget(r.request());
      case FrameBody.Success _, FrameBody.UntypedSuccess _ -> payload <= body.creditBytes();
      case FrameBody.Failure _ -> payload <= MAX_TEXT;
      case FrameBody.Hello h ->
          h.replyStream() >= FIRST_REPLY_STREAM && payload > 0 && payload <= MAX_GREETING;
      case FrameBody.Welcome w -> isValid(w.grant()) && payload == 0;
      case FrameBody.Pong p -> isValid(p.grant()) && payload == 0;
      case FrameBody.Ping _, FrameBody.Bye _, FrameBody.Swap _, FrameBody.SwapReply _ ->
          payload == 0;
    };
  }

  private static boolean isValid(FrameBody.Grant g) {
    return g.windowBytes() >= MAX_PAYLOAD
        && g.windowBytes() <= MAX_WINDOW_BYTES
        && g.windowRequests() > 0
        && g.windowRequests() <= MAX_WINDOW_REQUESTS;
  }

  private static boolean isValid(ObjectRequest r, int payload) {
    r.extent().check();
    int length = r.lengthBytes();
    return switch (r) {
      case Read _ -> payload == 0;
      case Write _, ReserveWrite _, SyncedWrite _, Punch _, PresentCapability _ ->
          payload == length;
      case Batch _, CacheCall _ -> payload <= length;
      case MarkLost _, CopyVersions _ ->
          payload == length && r.target() instanceof ObjectTarget.Migration;
      case Replay replay -> payload == length && replay.rewrite().order() >= 0;
      case AppendingWrite(_, _, ObjectRequest.Append a) ->
          payload == length
              && a.before() >= 0
              && (long) a.before() + length <= a.lengthBytes()
              && a.objectSizeBytes() <= MAX_PAYLOAD
              && r.offsetInObject() + length <= a.objectSizeBytes();
    };
  }

  private static boolean suitsTarget(ObjectRequest r) {
    ObjectTarget target = r.target();
    // A file id must not reach a segment's entity, and an OSD may forward a read in version 3.
    if (!FrameVersion3.canAddress(r) || r.truncateEpoch() < 0 || r.snapshot() < 0) {
      return false;
    }
    return switch (target) {
      case ObjectTarget.File _ -> true;
      case ObjectTarget.Snapshot _ -> r instanceof Read || r instanceof CacheCall;
      case ObjectTarget.Migration _ ->
          r instanceof Write
              || r instanceof Punch
              || r instanceof MarkLost
              || r instanceof CopyVersions;
      case ObjectTarget.Cache _ -> r instanceof CacheCall || r instanceof PresentCapability;
      case ObjectTarget.Volume _ -> r instanceof Batch;
      case ObjectTarget.SetStorage _ -> r instanceof Read || r instanceof Write;
    };
  }
}
