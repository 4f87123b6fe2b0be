package io.troupe.s3;

import io.troupe.actors.time.Deadline;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.eclipse.jetty.io.Connection;
import org.eclipse.jetty.server.Handler;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.Callback;

/**
 * Closes a connection that does not deliver the headers of its next request in time. Each byte
 * restarts Jetty's idle timeout, so slow clients without a key could otherwise keep all
 * connections. The wrapped handler must block until it has responded. Thread-safe.
 */
final class RequestHeadTimeout extends Handler.Wrapper implements Connection.Listener {
  private final Duration limit;
  private final Map<Connection, Deadline> waiting = new ConcurrentHashMap<>();

  RequestHeadTimeout(Duration limit) {
    this.limit = limit;
  }

  @Override
  public void onOpened(Connection connection) {
    waiting.put(connection, Deadline.after(limit));
  }

  @Override
  public boolean handle(Request request, Response response, Callback callback) throws Exception {
    Connection connection = request.getConnectionMetaData().getConnection();
    waiting.remove(connection);
    try {
      return super.handle(request, response, callback);
    } finally {
      waiting.put(connection, Deadline.after(limit));
    }
  }

  /** Closes the overdue connections, and forgets the closed ones. */
  void closeOverdue() {
    waiting.forEach(
        (connection, deadline) -> {
          boolean isOver = deadline.hasExpired() || !connection.getEndPoint().isOpen();
          if (isOver && waiting.remove(connection, deadline)) {
            connection.getEndPoint().close();
          }
        });
  }
}
