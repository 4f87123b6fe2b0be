package io.troupe.gateway.snapshot;

import io.troupe.actors.ask.AsyncResultCombinators;
import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Name;
import io.troupe.actors.snapshot.SnapshotDirectoryNames;
import io.troupe.actors.volume.SnapshotRequest;
import io.troupe.gateway.rpc.UpgradeRequired;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Reads, caches and changes the name under which a volume's directories show their snapshots; see
 * {@link SnapshotDirectoryNames}. Thread-safe, except for {@link #matches}.
 */
public final class SnapshotDirectorySetting {
  /** The time for which a client uses the name without asking again. */
  public static final Duration VALIDITY = Duration.ofSeconds(2);

  /** An unavailable first partition delays the lookups of other names only once, by this time. */
  private static final Duration SHORT_WAIT = Duration.ofMillis(500);

  private final SnapshotRpcClient rpc;
  private volatile Name cached = SnapshotInodeNumbers.DIRECTORY_NAME;
  private CompletableFuture<Result<Done>> refresh = new CompletableFuture<>();
  private CompletableFuture<Result<Done>> briefRefresh = refresh;
  private boolean isRefreshing;
  private boolean isLoaded;
  private long requestedNanos;

  public SnapshotDirectorySetting(SnapshotRpcClient rpc) {
    this.rpc = rpc;
  }

  /** Fetches the name. */
  public CompletionStage<Result<String>> get() {
    return rpc.supportsSettings()
        ? rpc.askCoordinator(SnapshotRequest.GetDirectoryName::new)
        : AsyncResultCombinators.ok(SnapshotDirectoryNames.DEFAULT);
  }

  /**
   * Changes the name, which needs an unrestricted key. This client applies it at once, and others
   * after {@link #VALIDITY}.
   */
  public CompletionStage<Result<Done>> set(String name) {
    return rpc.supportsSettings()
        ? AsyncResultCombinators.map(
            rpc.<Done>askCoordinator(r -> new SnapshotRequest.SetDirectoryName(name, r)),
            done -> {
              cached = Name.of(name);
              return done;
            })
        : UpgradeRequired.refusal();
  }

  /** Whether the name was that of the directory when the client last asked. */
  public boolean matchesCached(Name name) {
    return name.equals(cached) && rpc.isSupported();
  }

  /** Whether the name is that of the directory. Only the gateway actor may call this. */
  public CompletionStage<Result<Boolean>> matches(Name name) {
    long now = rpc.retry().timer().nanos();
    if (!rpc.supportsSettings() || (isLoaded && now - requestedNanos < VALIDITY.toNanos())) {
      return AsyncResultCombinators.ok(matchesCached(name));
    }
    if (!isRefreshing) {
      startRefresh(now);
    }
    return AsyncResultCombinators.map(
        matchesCached(name) ? refresh : briefRefresh, done -> matchesCached(name));
  }

  private void startRefresh(long now) {
    CompletableFuture<Result<Done>> full = new CompletableFuture<>();
    CompletableFuture<Result<Done>> brief =
        rpc.retry().timer().delayed(SHORT_WAIT, Result.ok(Done.DONE));
    refresh = full;
    briefRefresh = brief;
    isRefreshing = true;
    var unused =
        get()
            .whenComplete(
                (reply, failure) -> {
                  isRefreshing = false;
                  if (reply instanceof Result.Ok<String>(String name)) {
                    cached = Name.of(name);
                    requestedNanos = now;
                    isLoaded = true;
                  }
                  brief.complete(Result.ok(Done.DONE));
                  if (failure == null) {
                    full.complete(reply.map(name -> Done.DONE));
                  } else {
                    full.completeExceptionally(failure);
                  }
                });
  }
}
