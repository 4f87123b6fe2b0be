package io.troupe.transport;

import io.aeron.Aeron;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import org.agrona.CloseHelper;
import org.agrona.concurrent.SleepingMillisIdleStrategy;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A reference-counted handle to this process's single Aeron client of a driver. Clients are shared
 * because each costs a thread. Thread-safe.
 */
final class SharedAeronClient implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(SharedAeronClient.class);

  /** Only image notifications wait for the client's conductor; requests never do. */
  private static final long SLEEP_MILLIS = 100;

  /** The client of one directory. */
  private static final class RefCountedClient {
    final String directory;

    /** Guarded by {@link #ALL}. */
    int users;

    /** Written under this object's lock, but read without it because connecting may take long. */
    private volatile @Nullable Aeron aeron;

    RefCountedClient(String directory) {
      this.directory = directory;
    }

    synchronized Aeron connect() {
      Aeron a = aeron;
      if (a == null) {
        a =
            Aeron.connect(
                new Aeron.Context()
                    .aeronDirectoryName(directory)
                    .idleStrategy(new SleepingMillisIdleStrategy(SLEEP_MILLIS))
                    // The default handler exits the process when a driver is gone, even another
                    // process's driver.
                    .errorHandler(e -> LOG.debug("driver={} event=stream-error", directory, e))
                    .subscriberErrorHandler(e -> LOG.warn("event=poll-error", e)));
        aeron = a;
      }
      return a;
    }

    boolean hasEnded() {
      Aeron a = aeron;
      return a != null && a.isClosed();
    }

    synchronized void close() {
      CloseHelper.close(aeron);
    }
  }

  private static final Map<String, RefCountedClient> ALL = new HashMap<>();

  private final RefCountedClient refCountedClient;
  private final Aeron aeron;
  private final AtomicBoolean closed = new AtomicBoolean();

  private SharedAeronClient(RefCountedClient refCountedClient, Aeron aeron) {
    this.refCountedClient = refCountedClient;
    this.aeron = aeron;
  }

  /** Connects to the driver, unless this process has done so already. Blocks while it does. */
  static SharedAeronClient of(String directory) {
    RefCountedClient refCountedClient;
    synchronized (ALL) {
      refCountedClient = ALL.get(directory);
      if (refCountedClient == null || refCountedClient.hasEnded()) {
        refCountedClient = new RefCountedClient(directory);
        ALL.put(directory, refCountedClient);
      }
      refCountedClient.users++;
    }
    try {
      return new SharedAeronClient(refCountedClient, refCountedClient.connect());
    } catch (RuntimeException e) {
      release(refCountedClient);
      throw e;
    }
  }

  Aeron aeron() {
    return aeron;
  }

  /** May block for the time that the client's thread needs to end. */
  @Override
  public void close() {
    if (closed.compareAndSet(false, true)) {
      release(refCountedClient);
    }
  }

  private static void release(RefCountedClient refCountedClient) {
    boolean last;
    synchronized (ALL) {
      last = --refCountedClient.users == 0;
      if (last) {
        ALL.remove(refCountedClient.directory, refCountedClient);
      }
    }
    if (last) {
      refCountedClient.close();
    }
  }

  /** Returns the number of drivers that this process is connected to. */
  static int count() {
    synchronized (ALL) {
      return ALL.size();
    }
  }
}
