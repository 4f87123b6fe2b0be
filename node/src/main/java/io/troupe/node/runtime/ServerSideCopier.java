package io.troupe.node.runtime;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.troupe.actors.directory.ClusterView;
import io.troupe.actors.directory.RegisteredVolume;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.FsException;
import io.troupe.actors.errors.Result;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.replica.ReplicaCommand;
import io.troupe.gateway.client.TroupeClient;
import io.troupe.gateway.fs.VolumeFileSystem;
import io.troupe.sharding.ClusterViewCache;
import io.troupe.sharding.Entities;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.apache.pekko.actor.typed.ActorSystem;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Copies ranges between files on behalf of remote clients, using an in-process client that is
 * created on first use. Thread-safe.
 */
final class ServerSideCopier implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(ServerSideCopier.class);
  private static final int MAX_CONCURRENT_COPIES = 4;
  private static final int CHUNK_BYTES = 4 << 20;

  /** Syncing more data could exceed the requesting client's timeout. */
  private static final long MAX_COPY_BYTES = 128 << 20;

  /**
   * A write that exceeds this timeout closes the in-process client, whose retry could otherwise
   * overwrite later writes.
   */
  private static final Duration WRITE_TIMEOUT = Duration.ofSeconds(2);

  /**
   * Ensures that an OSD starts a write already sent within the remainder of {@link
   * ReplicaCommand.CopyRange#WRITE_LIMIT}, and that no write is replayed.
   */
  private static final Config CLIENT_SETTINGS =
      ConfigFactory.parseString(
          "request-timeout = %1$ds, content-timeout = %1$ds, disk-timeout = %1$ds, unsynced-memory = 0, hard = false"
              .formatted(ReplicaCommand.CopyRange.WRITE_LIMIT.minus(WRITE_TIMEOUT).toSeconds()));

  private static final Duration OPERATION_TIMEOUT = Duration.ofSeconds(30);

  private final ActorSystem<?> system;
  private final Entities entities;
  private final Queue<MemorySegment> bufferPool = new ConcurrentLinkedQueue<>();
  private final Semaphore permits = new Semaphore(MAX_CONCURRENT_COPIES);
  private final Map<VolumeId, VolumeFileSystem> volumes = new HashMap<>();
  private Optional<TroupeClient> client = Optional.empty();
  private boolean closed;

  ServerSideCopier(ActorSystem<?> system, Entities entities) {
    this.system = system;
    this.entities = entities;
  }

  /** Starts a copy on a background thread. */
  void copy(FileId to, ReplicaCommand.CopyRange c) {
    if (!permits.tryAcquire()) {
      c.replyTo()
          .tell(
              Result.failed(
                  Errno.EBUSY,
                  "this node is already running " + MAX_CONCURRENT_COPIES + " server-side copies"));
      return;
    }
    Thread.ofPlatform().daemon().name("copy").start(() -> c.replyTo().tell(execute(to, c)));
  }

  private Result<Long> execute(FileId to, ReplicaCommand.CopyRange c) {
    try {
      return Result.ok(copyAndSync(volume(to.volume()), to.inode(), c));
    } catch (FsException e) {
      return Result.failed(e.errno(), e.detail());
    } catch (CompletionException e) {
      LOG.debug("file={} event=not-copied", to, e);
      closeClient();
      return Result.failed(Errno.ETIMEDOUT, String.valueOf(e.getCause()));
    } finally {
      permits.release();
    }
  }

  private synchronized VolumeFileSystem volume(VolumeId id) {
    ClusterView view = ClusterViewCache.get(system).view();
    volumes.keySet().removeIf(known -> view.volume(known).isEmpty());
    Optional<RegisteredVolume> volume = view.volume(id).filter(v -> !closed);
    if (volume.isEmpty()) {
      throw new FsException(
          Errno.ESTALE, "volume " + id + " is unknown to this node, or the node is stopping");
    }
    if (client.isEmpty()) {
      client = Optional.of(TroupeClient.inProcess(system, entities, CLIENT_SETTINGS));
    }
    return volumes.computeIfAbsent(
        id,
        i -> {
          VolumeFileSystem opened =
              client.get().openFileSystem(volume.get().name()).toCompletableFuture().join();
          opened.workWithinOtherClientsCalls();
          return opened;
        });
  }

  private static <T> T await(CompletionStage<Result<T>> stage) {
    return await(stage, OPERATION_TIMEOUT);
  }

  private static <T> T await(CompletionStage<Result<T>> stage, Duration limit) {
    return stage
        .toCompletableFuture()
        .copy()
        .orTimeout(limit.toNanos(), TimeUnit.NANOSECONDS)
        .join()
        .orThrow();
  }

  private long copyAndSync(VolumeFileSystem fs, long toInode, ReplicaCommand.CopyRange c) {
    long from = await(fs.open(c.fromInode(), false)).handle();
    try {
      long to = await(fs.open(toInode, false)).handle();
      try {
        long copied = copyChunks(fs, from, to, c);
        await(fs.fsync(to));
        return copied;
      } finally {
        var unused = fs.release(to);
      }
    } finally {
      var unused = fs.release(from);
    }
  }

  private long copyChunks(VolumeFileSystem fs, long from, long to, ReplicaCommand.CopyRange c) {
    Instant until = Instant.EPOCH.plus(c.untilMicros(), ChronoUnit.MICROS);
    long length = Math.min(c.length(), MAX_COPY_BYTES);
    long copied = 0;
    MemorySegment chunk =
        Optional.ofNullable(bufferPool.poll())
            .orElseGet(() -> Arena.ofAuto().allocate(CHUNK_BYTES));
    while (copied < length) {
      int read =
          await(
              fs.read(
                  from,
                  c.fromOffset() + copied,
                  chunk.asSlice(0, Math.min(CHUNK_BYTES, length - copied))));
      boolean isLate = Instant.now().isAfter(until);
      if (isLate && copied == 0) {
        throw new FsException(Errno.EAGAIN, "the client's deadline has passed");
      }
      if (isLate || read == 0) {
        break;
      }
      copied +=
          await(fs.write(to, c.toOffset() + copied, chunk.asSlice(0, read), false), WRITE_TIMEOUT);
    }
    bufferPool.add(chunk); // not after a failure, when it may still be in use
    return copied;
  }

  @Override
  public synchronized void close() {
    closed = true;
    closeClient();
  }

  private synchronized void closeClient() {
    client.ifPresent(TroupeClient::close);
    client = Optional.empty();
    volumes.clear();
  }
}
