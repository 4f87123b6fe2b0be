package io.troupe.fuse;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Result;
import io.troupe.fuse.mount.MountException;
import io.troupe.fuse.takeover.MountSupervisor;
import io.troupe.fuse.transport.FuseRequestPool;
import io.troupe.fuse.transport.PausableRequestHandler;
import io.troupe.gateway.fs.InodeFileSystem;
import java.io.IOException;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The old process's part of a remount. When the new process is connected, this one stops serving,
 * flushes, returns its delegations and exits. The new process then continues as after a crash.
 *
 * @param cacheValidity the longest time for which the kernel may cache a name or attributes
 */
record RemountHandover(
    InodeFileSystem fs,
    PausableRequestHandler gate,
    FuseRequestPool pool,
    int readers,
    Duration cacheValidity) {
  private static final Logger LOG = LoggerFactory.getLogger(RemountHandover.class);

  private static final Duration FLUSH_LIMIT = Duration.ofSeconds(30);

  /** Timeout for the steps that the new process can complete instead. */
  private static final Duration OPTIONAL_STEP_LIMIT = Duration.ofSeconds(2);

  /** Completes only if the remount fails, with the cause. */
  CompletableFuture<String> start(CompletableFuture<MountSupervisor> supervisor, String request) {
    return supervisor
        .thenApplyAsync(
            k -> run(k, request), Thread.ofPlatform().daemon().name("fuse-remount")::start)
        .exceptionally(Throwable::toString)
        .whenComplete((cause, none) -> LOG.warn("event=remount-failed cause=\"{}\"", cause));
  }

  private String run(MountSupervisor supervisor, String request) {
    try {
      supervisor.handOver(request, this::quiesce);
    } catch (IOException | InterruptedException | RuntimeException e) {
      gate.resume();
      return Objects.requireNonNullElse(e.getMessage(), e.toString());
    }
    try {
      returnDelegations();
    } catch (IOException | InterruptedException e) {
      LOG.warn("event=delegations-not-returned cause=\"{}\"", e.getMessage());
    } finally {
      LOG.info("event=handed-over");
      Runtime.getRuntime().halt(0); // the shutdown hooks would unmount, and close the open files
    }
    throw new AssertionError("Runtime.halt did not end the process");
  }

  private void quiesce() throws IOException, InterruptedException {
    flush(FLUSH_LIMIT); // flushes most data while requests are still served
    gate.pause();
    boolean unused = pool.awaitAllBut(readers, OPTIONAL_STEP_LIMIT);
    long pausedAt = System.nanoTime();
    flush(FLUSH_LIMIT);
    // Without delegations, nothing would invalidate what the kernel has cached.
    Thread.sleep(cacheValidity.minusNanos(System.nanoTime() - pausedAt));
  }

  /**
   * Returns the delegations, unless a running request may rely on them. In that case the new
   * process ends them.
   */
  private void returnDelegations() throws IOException, InterruptedException {
    if (pool.awaitAllBut(readers, Duration.ZERO)) {
      flush(OPTIONAL_STEP_LIMIT); // a slow request may have finished since the last one
      await(fs.delegations().end().thenApply(none -> Result.ok(Done.DONE)), OPTIONAL_STEP_LIMIT);
    }
  }

  private void flush(Duration limit) throws IOException, InterruptedException {
    await(fs.succession().orElseThrow().flushBuffers(), limit);
  }

  private static void await(CompletionStage<Result<Done>> step, Duration limit)
      throws IOException, InterruptedException {
    String cause;
    try {
      if (!(step.toCompletableFuture().get(limit.toMillis(), TimeUnit.MILLISECONDS)
          instanceof Result.Failed<Done> failed)) {
        return;
      }
      cause = failed.errno() + " " + failed.detail();
    } catch (ExecutionException e) {
      cause = String.valueOf(e.getCause());
    } catch (TimeoutException e) {
      cause = "no answer within " + limit.toSeconds() + " s";
    }
    throw new MountException(
        "the mount's buffered changes cannot be flushed ("
            + cause
            + "); check troupe status, and try again");
  }
}
