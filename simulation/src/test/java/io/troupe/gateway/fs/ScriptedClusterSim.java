package io.troupe.gateway.fs;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Result;
import io.troupe.actors.locks.Lock;
import io.troupe.actors.locks.LockOwner;
import io.troupe.actors.volume.MetadataDurability;
import io.troupe.testkit.SimNetworkLink;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/** A {@link ClusterSim} without a workload, whose calls and faults a test makes one at a time. */
final class ScriptedClusterSim {
  private static final Duration LIMIT = Duration.ofDays(1);

  final ClusterSim cluster;
  final SimMount first;
  final SimMount second;
  final long inode;
  private long requests;

  ScriptedClusterSim(long seed, boolean isNetworkReliable) throws IOException {
    this(seed, isNetworkReliable, ClusterSimSafetyRules.ALL, ClusterSimSettings.DEFAULT);
  }

  ScriptedClusterSim(
      long seed,
      boolean isNetworkReliable,
      ClusterSimSafetyRules rules,
      ClusterSimSettings settings)
      throws IOException {
    List<SimMount.Kind> mounts =
        List.of(SimMount.Kind.DEFERRING, SimMount.Kind.STRICT, SimMount.Kind.CLOSE_TO_OPEN);
    ClusterSimScenario quiet =
        ClusterSimScenario.quiet(MetadataDurability.INTERVAL, 1, 0, 1 << 20, mounts, false);
    cluster = new ClusterSim(seed, rules, settings, events -> quiet);
    cluster.startServers();
    if (!isNetworkReliable) {
      cluster.setNetwork(SimNetworkLink.Profile.LOSSY);
    }
    first = cluster.mounts.get(0);
    second = cluster.mounts.get(1);
    inode = cluster.sharedFiles.getFirst();
  }

  <T> CompletableFuture<Result<T>> start(
      SimMount mount, Function<VolumeFileSystem, CompletionStage<Result<T>>> call) {
    CompletableFuture<Result<T>> reply = new CompletableFuture<>();
    mount.call(call, reply::complete);
    return reply;
  }

  <T> T await(CompletableFuture<T> reply) {
    cluster.events.runUntil(reply::isDone, Duration.ofNanos(in(1_800)));
    return reply.join();
  }

  <T> Result<T> call(SimMount mount, Function<VolumeFileSystem, CompletionStage<Result<T>>> call) {
    return await(start(mount, call));
  }

  /** The simulated time after so many seconds. */
  long in(long seconds) {
    return cluster.events.nanos() + Duration.ofSeconds(seconds).toNanos();
  }

  void pass(long seconds) {
    long end = in(seconds);
    cluster.events.after(Duration.ofSeconds(seconds), () -> {});
    cluster.events.runUntil(() -> cluster.events.nanos() >= end, LIMIT);
  }

  void restartMrc() {
    cluster.mrc.losePower();
    cluster.mrc.start();
  }

  File open(SimMount mount) {
    return new File(mount, call(mount, fs -> fs.open(inode, false)).orThrow().handle());
  }

  /** A program's descriptor of the file. */
  final class File {
    final SimMount mount;
    final long handle;
    private final LockOwner owner;

    File(SimMount mount, long handle) {
      this.mount = mount;
      this.handle = handle;
      this.owner = new LockOwner(0, handle, false);
      mount.opened(handle, inode);
    }

    CompletableFuture<Result<Boolean>> lock(long offset, boolean waits) {
      Lock lock = new Lock(owner, handle, true, offset, offset, 1);
      long request = ++requests;
      return start(mount, fs -> fs.locks().lock(inode, lock, waits, request))
          .thenApply(
              result -> {
                if (result instanceof Result.Ok<Boolean>) {
                  mount.locks.computeIfAbsent(inode, i -> new ArrayList<>()).add(lock);
                }
                return result;
              });
    }

    Result<Boolean> tryLock(long offset) {
      return await(lock(offset, false));
    }

    CompletableFuture<Result<Done>> unlock() {
      mount.locks.remove(inode);
      return start(mount, fs -> fs.locks().closed(inode, handle));
    }

    CompletableFuture<Result<Integer>> write(int value) {
      MemorySegment data = MemorySegment.ofArray(new byte[] {(byte) value});
      return start(mount, fs -> fs.write(handle, 0, data, false))
          .whenComplete((result, failure) -> mount.written(handle));
    }

    CompletableFuture<Result<Integer>> read() {
      byte[] data = new byte[1];
      return start(mount, fs -> fs.read(handle, 0, MemorySegment.ofArray(data)))
          .thenApply(result -> result.map(length -> (int) data[0]));
    }

    CompletableFuture<Result<Done>> fsync() {
      return start(mount, fs -> fs.fsync(handle));
    }

    void store(int value) {
      await(write(value)).orThrow();
      await(fsync()).orThrow();
    }

    CompletableFuture<Result<Done>> close() {
      return unlock()
          .thenCompose(done -> start(mount, fs -> fs.release(handle)))
          .whenComplete((result, failure) -> mount.released(handle));
    }
  }
}
