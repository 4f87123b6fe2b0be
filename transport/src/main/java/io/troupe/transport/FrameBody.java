package io.troupe.transport;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.stream.ObjectIoResult;
import io.troupe.actors.stream.ObjectRequest;

/**
 * The part of a frame's header that depends on the frame's type, in the order of a conversation.
 */
sealed interface FrameBody {
  /**
   * Opens a connection. The payload is an {@link ObjectStreamFrameHeader#greeting}.
   *
   * @param number increases with each connection of the client
   * @param newestVersion the newest frame version that the client knows
   */
  record Hello(long client, long number, int replyStream, int newestVersion) implements FrameBody {}

  /**
   * The flow control window that an OSD grants, and the OSD's clock.
   *
   * @param termBytes the longest term that the connection may have. With 0 the OSD is short of
   *     shared memory, and asks the client to close the connection when it is idle. Absent in
   *     version 3
   */
  record Grant(int windowBytes, int windowRequests, long osdClock, int termBytes) {}

  /** Accepts a connection. The client continues in the version of this frame. */
  record Welcome(Grant grant) implements FrameBody {}

  /** A request, which the OSD must start before the deadline by its own clock. */
  record Request(long startDeadline, ObjectRequest request) implements FrameBody {
    @Override
    public int creditBytes() {
      return request.lengthBytes();
    }
  }

  /** A reply whose payload is the data read, if any. */
  record Success(int creditBytes, ObjectIoResult result) implements FrameBody {}

  /** A success as received in {@link FrameVersion3}, which only its request can interpret. */
  record UntypedSuccess(int creditBytes, long incarnation, long first, long second)
      implements FrameBody {}

  /** A reply whose payload is the error's detail, or for EREMOTE a {@link ReadRedirect}. */
  record Failure(int creditBytes, Errno errno) implements FrameBody {}

  record Ping(long clientClock) implements FrameBody {}

  record Pong(Grant grant, long clientClock) implements FrameBody {}

  /**
   * Asks the OSD to exchange the streams of this connection with those of an unused one. The client
   * sends no request until it has the answer, so none can overtake another.
   */
  record Swap(long otherConnection) implements FrameBody {
    /**
     * The client id of the unused connection. With the client's own, it would end the one in use.
     */
    static long standbyClient(long client) {
      return ~client;
    }
  }

  /**
   * Answers a {@link Swap}. If it is accepted, this is the connection's last frame on the old
   * stream.
   */
  record SwapReply(boolean accepted) implements FrameBody {}

  record Bye() implements FrameBody {}

  /** Returns the space in the window that a request takes, and that its reply frees. */
  default int creditBytes() {
    return 0;
  }
}
