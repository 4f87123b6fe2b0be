package io.troupe.s3;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.FsException;
import io.troupe.actors.time.Deadline;
import io.troupe.gateway.client.TroupeClient;
import io.troupe.gateway.fs.VolumeFileSystem;
import io.troupe.s3.auth.AccessKey;
import io.troupe.s3.protocol.S3Error;
import io.troupe.s3.protocol.S3Exception;
import io.troupe.s3.store.Buckets;
import io.troupe.s3.store.BufferPool;
import io.troupe.s3.store.UserVolume;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One Troupe client for each access key in use. Each connects with the key's own restricted
 * certificate, so the cluster enforces its permissions, audits it and can revoke it. Thread-safe.
 */
final class KeyConnections implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(KeyConnections.class);

  /** A failure is repeated for this long, because each attempt starts an actor system. */
  private static final Duration FAILURE_MEMORY = Duration.ofSeconds(10);

  /** Every acknowledged change is durable, so a stop need not wait for a cluster that is down. */
  private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(3);

  private static final Duration RECENT_USE = Duration.ofSeconds(30);

  /** Why a connection is needed. */
  enum Purpose {
    REQUEST,
    /** The connection is closed afterwards. */
    MAINTENANCE,
    /** The request is not signed, so it displaces no connection that was used just now. */
    PREFLIGHT
  }

  private record Failure(S3Exception error, Deadline forgotten) {}

  private record Client(TroupeClient troupe, Buckets buckets) {}

  private static final class Entry {
    final CompletableFuture<Client> client = new CompletableFuture<>();
    int users;
    boolean servesRequests;
    long lastUseNanos;
  }

  /** The use of a connection by one request. */
  final class Lease implements AutoCloseable {
    private final Entry entry;

    private Lease(Entry entry) {
      this.entry = entry;
    }

    Buckets buckets() {
      return entry.client.resultNow().buckets();
    }

    @Override
    public void close() {
      release(entry);
    }
  }

  private final Function<AccessKey, TroupeClient> connector;
  private final BufferPool buffers;
  private final int maxKeys;
  private final Map<AccessKey, Entry> entries = new HashMap<>();
  private final Map<AccessKey, Failure> failures = new HashMap<>();
  private boolean isClosed;

  KeyConnections(Function<AccessKey, TroupeClient> connector, BufferPool buffers, int maxKeys) {
    this.connector = connector;
    this.buffers = buffers;
    this.maxKeys = maxKeys;
  }

  synchronized int size() {
    return entries.size();
  }

  /** Returns the key's connection, and makes one if necessary. */
  Lease acquire(AccessKey key, Purpose purpose) {
    Entry entry;
    boolean isNew;
    Optional<Entry> evicted = Optional.empty();
    synchronized (this) {
      failures.values().removeIf(failure -> failure.forgotten().hasExpired());
      Failure failure = failures.get(key);
      if (failure != null) {
        throw failure.error();
      }
      if (isClosed) {
        throw S3Error.SERVICE_UNAVAILABLE.because("the gateway is stopping");
      }
      isNew = !entries.containsKey(key);
      if (isNew && entries.size() >= maxKeys) {
        evicted = Optional.of(removeLeastRecent(purpose));
      }
      entry = entries.computeIfAbsent(key, _ -> new Entry());
      entry.users++;
      entry.servesRequests |= purpose != Purpose.MAINTENANCE;
    }
    if (isNew) {
      connect(key, entry, evicted);
    }
    try {
      entry.client.join();
      return new Lease(entry);
    } catch (CompletionException e) {
      throw e.getCause() instanceof S3Exception refusal ? refusal : e;
    }
  }

  private Entry removeLeastRecent(Purpose purpose) {
    Entry oldest =
        entries.values().stream()
            .filter(entry -> entry.users == 0)
            .filter(
                entry ->
                    purpose != Purpose.PREFLIGHT
                        || System.nanoTime() - entry.lastUseNanos > RECENT_USE.toNanos())
            .min(Comparator.comparingLong(entry -> entry.lastUseNanos))
            .orElseThrow(
                () ->
                    S3Error.SLOW_DOWN.because(
                        "too many keys are in use; raise troupe.s3.max-active-keys"));
    entries.values().remove(oldest);
    return oldest;
  }

  private void connect(AccessKey key, Entry entry, Optional<Entry> evicted) {
    try {
      evicted.ifPresent(KeyConnections::disconnect);
      entry.client.complete(open(key));
    } catch (RuntimeException e) {
      Throwable cause =
          e instanceof CompletionException ? Objects.requireNonNullElse(e.getCause(), e) : e;
      LOG.warn("key={} event=s3-connect-failed cause=\"{}\"", key, cause.getMessage());
      S3Exception error =
          cause instanceof FsException f && (f.errno() == Errno.EACCES || f.errno() == Errno.ENOENT)
              ? S3Error.ACCESS_DENIED.because(
                  "this key has expired, or its volume is gone; see the gateway's log")
              : S3Error.SERVICE_UNAVAILABLE.because(
                  "the cluster does not answer, or has revoked this key; see the gateway's log");
      synchronized (this) {
        entries.remove(key, entry);
        failures.put(key, new Failure(error, Deadline.after(FAILURE_MEMORY)));
      }
      entry.client.completeExceptionally(error);
    }
  }

  private Client open(AccessKey key) {
    TroupeClient troupe = connector.apply(key);
    try {
      VolumeFileSystem fs = troupe.openFileSystem(key.volume()).toCompletableFuture().join();
      if (!fs.isRestricted()) {
        throw new FsException(
            Errno.EACCES, "the cluster does not restrict this key; is troupe.security off?");
      }
      return new Client(troupe, new Buckets(new UserVolume(fs, key, buffers)));
    } catch (RuntimeException e) {
      troupe.close();
      throw e;
    }
  }

  private synchronized void release(Entry entry) {
    entry.users--;
    entry.lastUseNanos = System.nanoTime();
  }

  /** Closes the connections that no request has used for this long. */
  void closeIdle(Duration limit) {
    long now = System.nanoTime();
    removeIf(
            entry ->
                entry.users == 0
                    && (!entry.servesRequests || now - entry.lastUseNanos > limit.toNanos()))
        .forEach(KeyConnections::disconnect);
  }

  private synchronized List<Entry> removeIf(Predicate<Entry> condition) {
    List<Entry> removed = entries.values().stream().filter(condition).toList();
    entries.values().removeAll(removed);
    return removed;
  }

  private static void disconnect(Entry entry) {
    var unused = entry.client.thenAccept(client -> client.troupe().close());
  }

  @Override
  public void close() {
    synchronized (this) {
      isClosed = true;
    }
    CompletableFuture<?>[] closing =
        removeIf(_ -> true).stream()
            .map(
                entry ->
                    CompletableFuture.runAsync(() -> disconnect(entry), Thread::startVirtualThread))
            .toArray(CompletableFuture<?>[]::new);
    CompletableFuture.allOf(closing)
        .handle((_, _) -> true)
        .completeOnTimeout(false, CLOSE_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
        .join();
  }
}
