package io.troupe.lsm;

import io.troupe.lsm.wal.WalFormat;
import io.troupe.lsm.wal.WalTailReader;
import io.troupe.lsm.wal.WriteBatchCodec;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tails the write-ahead log: returns existing and future batches in order. Batches are read from
 * the segments, not queued, so an idle tail costs nothing. A tail does not pin segments: it fails
 * with COMPACTED if it lags by more than {@link StoreOptions#walRetainBytes}.
 *
 * <p>Created by {@link Store#tail}. Use it from one thread, which must not be interrupted while
 * polling.
 *
 * <pre>{@code
 * LogTail tail = store.tail(next, true, () -> self.tell(new Follow()));
 * // upon Follow, and once at the start:
 * for (var batch = tail.poll(); batch.isPresent(); batch = tail.poll()) {
 *   send(batch.get());
 * }
 * }</pre>
 */
public final class LogTail implements AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(Store.class);

  private final WalTailReader log;
  private final LsmIndexRegistry indexRegistry;
  private final LongSupplier limit;
  private final Runnable onAvailable;
  private final WalTailSubscriberRegistry logTailRegistry;
  private final AtomicBoolean waiting = new AtomicBoolean();
  private boolean closed;
  private volatile boolean callbackFailureLogged;

  LogTail(
      WalTailReader log,
      LsmIndexRegistry indexRegistry,
      LongSupplier limit,
      Runnable onAvailable,
      WalTailSubscriberRegistry logTailRegistry) {
    this.log = log;
    this.indexRegistry = indexRegistry;
    this.limit = limit;
    this.onAvailable = onAvailable;
    this.logTailRegistry = logTailRegistry;
    logTailRegistry.add(this);
  }

  /**
   * Returns the next batch. If there is none yet, returns empty and calls the callback once when
   * one may be available. Blocks only for file reads.
   *
   * @throws StoreException COMPACTED if the batch is no longer in the log, CORRUPT if it is damaged
   */
  public Optional<LoggedBatch> poll() {
    if (closed) {
      throw new IllegalStateException("the reader that tails the write-ahead log is closed");
    }
    try {
      if (!log.next(limit.getAsLong())) {
        waiting.set(true);
        // Check again: the batch may have arrived before the flag was set.
        if (!log.next(limit.getAsLong())) {
          return Optional.empty();
        }
        waiting.set(false);
      }
      return Optional.of(batch());
    } catch (WalTailReader.GoneException e) {
      throw new StoreException(StoreException.Kind.COMPACTED, String.valueOf(e.getMessage()), e);
    } catch (IOException e) {
      throw StoreReadPath.readFailure(e);
    }
  }

  /** Returns the sequence number of the batch that {@link #poll} returns next. */
  public long position() {
    return log.position();
  }

  @Override
  public void close() {
    closed = true;
    logTailRegistry.remove(this);
    try {
      log.close();
    } catch (IOException e) {
      throw StoreReadPath.readFailure(e);
    }
  }

  /**
   * Runs the callback of a waiting tail, on the writing thread. An exception from the callback, for
   * example from a stopped executor, must not fail the store.
   */
  void signal() {
    if (waiting.compareAndSet(true, false)) {
      try {
        onAvailable.run();
      } catch (RuntimeException e) {
        if (!callbackFailureLogged) {
          callbackFailureLogged = true;
          LOG.warn("a log tail's callback failed: {}", e.toString());
        }
        waiting.set(true); // retry on the next commit
      }
    }
  }

  private LoggedBatch batch() {
    List<LoggedBatch.Operation> operations = new ArrayList<>();
    WriteBatchCodec walk = log.operations();
    while (walk.next()) {
      if (walk.kind() != WalFormat.DECLARE) {
        operations.add(
            new LoggedBatch.Operation(
                indexRegistry.byId(walk.index()),
                walk.kind(),
                Arrays.copyOfRange(walk.array(), walk.keyAt(), walk.keyAt() + walk.keyLength()),
                Arrays.copyOfRange(
                    walk.array(), walk.valueAt(), walk.valueAt() + walk.valueLength())));
      }
    }
    return new LoggedBatch(log.sequence(), log.epoch(), List.copyOf(operations));
  }
}
