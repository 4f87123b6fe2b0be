package io.troupe.gateway.io;

import io.troupe.actors.access.Capability;
import io.troupe.actors.access.Rights;
import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.id.OsdId;
import io.troupe.gateway.ports.ClusterPort;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.SequencedMap;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Caches an untrusted client's capabilities for recently used files. A capability that is in use is
 * renewed before it expires. Thread-safe.
 */
public final class HeldCapabilities {
  private static final int MOST = 8_192;
  private static final long RENEW_NANOS = Capability.VALIDITY.dividedBy(2).toNanos();
  private static final long USE_NANOS = Capability.VALIDITY.minusSeconds(5).toNanos();

  /** A capability, and the nodes to which it has been presented. */
  record Held(byte[] signed, Capability says, long askedNanos, Set<Seen> seenBy) {}

  /** Includes the OSD id, because a node stores capabilities separately for each replica set. */
  record Seen(OsdId osd, Optional<NodeId> node) {}

  private record Subject(FileId file, int right) {}

  private final ClusterPort cluster;
  private final Timer timer;
  private final SequencedMap<Subject, Held> held = new LinkedHashMap<>();
  private final Map<Subject, CompletableFuture<Result<Held>>> asked = new ConcurrentHashMap<>();

  public HeldCapabilities(ClusterPort cluster, Timer timer) {
    this.cluster = cluster;
    this.timer = timer;
  }

  /** Asks the gate to authorize an open, without retries, and caches the returned capability. */
  public CompletionStage<Result<Done>> open(FileId file, OptionalInt uid, int rights) {
    return ask(file, uid, rights).thenApply(result -> result.map(found -> Done.DONE));
  }

  private CompletionStage<Result<Optional<Held>>> ask(FileId file, OptionalInt uid, int rights) {
    long now = timer.nanos();
    return cluster
        .askGate(file, uid, rights)
        .thenApply(
            result ->
                result.map(
                    signed ->
                        Capability.read(signed)
                            .map(
                                says ->
                                    keep(
                                        new Held(
                                            signed, says, now, ConcurrentHashMap.newKeySet())))));
  }

  private synchronized Held keep(Held fresh) {
    subjects(fresh).forEach(subject -> held.putLast(subject, fresh));
    while (held.size() > MOST) {
      held.pollFirstEntry();
    }
    return fresh;
  }

  private synchronized Optional<Held> find(Subject subject) {
    return Optional.ofNullable(held.get(subject));
  }

  /** Drops a capability that an OSD has refused. */
  synchronized void forget(Held refused) {
    subjects(refused).forEach(subject -> held.remove(subject, refused));
  }

  private static Stream<Subject> subjects(Held capability) {
    return capability.says().covered().stream()
        .flatMap(
            file ->
                IntStream.of(Rights.READ, Rights.WRITE)
                    .filter(capability.says()::allows)
                    .mapToObj(right -> new Subject(file, right)));
  }

  /**
   * Returns a capability for that location version or a later one; EAGAIN if the MRC does not
   * reply.
   */
  CompletionStage<Result<Held>> of(FileId file, int right, int view) {
    Subject subject = new Subject(file, right);
    long now = timer.nanos();
    Optional<Held> known =
        find(subject).filter(h -> h.says().view() >= view && now - h.askedNanos() < USE_NANOS);
    if (known.isEmpty()) {
      return renew(subject);
    }
    if (now - known.get().askedNanos() > RENEW_NANOS) {
      var unused = renew(subject);
    }
    return CompletableFuture.completedFuture(Result.ok(known.get()));
  }

  private CompletionStage<Result<Held>> renew(Subject subject) {
    CompletableFuture<Result<Held>> mine = new CompletableFuture<>();
    CompletableFuture<Result<Held>> underWay = asked.putIfAbsent(subject, mine);
    if (underWay != null) {
      return underWay;
    }
    var unused =
        ask(subject.file(), OptionalInt.empty(), subject.right())
            .exceptionally(e -> Result.failed(Errno.EIO, e.toString()))
            .thenAccept(
                result -> {
                  Result<Held> found =
                      switch (result) {
                        case Result.Ok<Optional<Held>>(Optional<Held> given) ->
                            given
                                .<Result<Held>>map(Result::ok)
                                .orElse(
                                    Result.failed(
                                        Errno.EACCES, "the file has set-user-id or set-group-id"));
                        case Result.Failed<Optional<Held>> f -> f.as();
                      };
                  if (found instanceof Result.Failed<Held> f && f.errno() != Errno.EAGAIN) {
                    find(subject).ifPresent(this::forget);
                  }
                  asked.remove(subject);
                  mine.complete(found);
                });
    return mine;
  }
}
