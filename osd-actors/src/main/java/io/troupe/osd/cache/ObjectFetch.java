package io.troupe.osd.cache;

import io.troupe.actors.ask.AsyncResultCombinators;
import io.troupe.actors.cache.CacheEntryState;
import io.troupe.actors.cache.CacheLocator;
import io.troupe.actors.cache.CacheRequest;
import io.troupe.actors.cache.CacheSafetyRule;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.stream.ObjectRequest;
import java.lang.foreign.MemorySegment;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Fetches one version of an object: from the first peer that has it, or else from the master. If
 * peers want the object at the same time, this cache waits for one that is already fetching it or
 * has a higher {@linkplain CacheLocator#rank rank}, so the master sends it once.
 *
 * <p>A peer never holds a request while it waits for the object. Such requests could fill the flow
 * control windows between two caches in both directions. The waiting cache polls instead.
 */
final class ObjectFetch {
  /** Covers a queue of several caches' fetches at a slow origin. */
  private static final long PEER_WAIT_NANOS = Duration.ofSeconds(60).toNanos();

  /** Replaces {@link #PEER_WAIT_NANOS} once a client waits. */
  private static final long URGENT_PEER_WAIT_NANOS = Duration.ofSeconds(3).toNanos();

  /** One attempt is made per {@link #poll}, while the master is unknown or busy. */
  private static final int MAX_MASTER_ATTEMPTS = 10;

  /** An unreachable peer delays a fetch by seconds, so it is left out for this long. */
  private static final long PEER_BACKOFF_NANOS = Duration.ofSeconds(30).toNanos();

  /**
   * What all fetches of a cache share.
   *
   * @param failedPeers by peer, when its last request timed out
   */
  record Shared(
      CacheEnvironment environment,
      CacheCounters counters,
      Map<NodeId, Long> failedPeers,
      Set<CacheSafetyRule> rules) {}

  private enum Stage {
    PROBING,
    AWAITING_PEER,
    TRANSFERRING,
    AWAITING_MASTER
  }

  private final CachedObject wanted;
  private final Shared shared;
  private final CacheEnvironment environment;
  private final CompletableFuture<Result<MemorySegment>> result = new CompletableFuture<>();
  private final List<NodeId> peers = new ArrayList<>();
  private Stage stage = Stage.PROBING;

  /** The peer to wait for if no other has the object. */
  private Optional<NodeId> awaited = Optional.empty();

  private long peerDeadlineNanos;

  /** Numbers the rounds of probes, so that late replies are ignored. */
  private int round;

  private int unanswered;
  private int masterAttempts;

  ObjectFetch(CachedObject wanted, Shared shared) {
    this.wanted = wanted;
    this.shared = shared;
    this.environment = shared.environment();
  }

  CompletionStage<Result<MemorySegment>> start() {
    long now = environment.nanos();
    peerDeadlineNanos = now + PEER_WAIT_NANOS;
    shared.failedPeers().values().removeIf(failedNanos -> now - failedNanos > PEER_BACKOFF_NANOS);
    peers.addAll(
        environment
            .locator()
            .peers(
                environment.self(),
                wanted.key().file(),
                wanted.key().object(),
                environment.masterOf(wanted.store()),
                wanted.isPinned()));
    peers.removeAll(shared.failedPeers().keySet());
    probe(peers);
    return result;
  }

  /** Shortens the wait for peers, because a client waits for the object. */
  void hurry() {
    long deadline = environment.nanos() + URGENT_PEER_WAIT_NANOS;
    if (deadline - peerDeadlineNanos < 0) {
      peerDeadlineNanos = deadline;
    }
  }

  /** Repeats what has to be repeated. To be called several times a second. */
  void poll() {
    boolean isOverdue = environment.nanos() - peerDeadlineNanos > 0;
    if (stage == Stage.AWAITING_MASTER || (stage != Stage.TRANSFERRING && isOverdue)) {
      fetchFromMaster();
    } else if (stage == Stage.AWAITING_PEER) {
      probe(awaited.stream().toList());
    }
  }

  /**
   * Handles the probe of a peer that wants the same object, and returns whether that peer should
   * wait for this cache.
   */
  boolean onProbe(NodeId peer) {
    if (stage == Stage.TRANSFERRING || rank(environment.self()) > rank(peer)) {
      return true;
    }
    // The peer may have answered this cache's probe before it wanted the object.
    if (peers.contains(peer)) {
      await(peer);
    }
    return false;
  }

  private long rank(NodeId node) {
    return CacheLocator.rank(node, wanted.key().file(), wanted.key().object());
  }

  private void await(NodeId peer) {
    if (awaited.isEmpty() || rank(peer) > rank(awaited.get())) {
      awaited = Optional.of(peer);
    }
  }

  private void probe(List<NodeId> targets) {
    stage = Stage.PROBING;
    awaited = Optional.empty();
    unanswered = targets.size();
    int ofRound = ++round;
    for (NodeId peer : targets) {
      var unused =
          sendToPeer(peer, new CacheRequest.Probe(environment.self(), wanted.version()))
              .thenAccept(
                  reply -> {
                    if (ofRound == round && stage == Stage.PROBING) {
                      onProbeReply(
                          peer,
                          reply instanceof Result.Ok<MemorySegment>(MemorySegment states)
                              ? CacheEntryState.decode(states).getFirst()
                              : CacheEntryState.ABSENT);
                    }
                  });
    }
    if (targets.isEmpty()) {
      fetchFromMaster();
    }
  }

  private void onProbeReply(NodeId peer, CacheEntryState state) {
    if (state.isPresent()) {
      fetchFromPeer(peer);
      return;
    }
    if (state == CacheEntryState.LOADING) {
      await(peer);
    }
    if (--unanswered == 0) {
      stage = Stage.AWAITING_PEER;
      if (awaited.isEmpty()) {
        fetchFromMaster();
      }
    }
  }

  private CompletionStage<Result<MemorySegment>> sendToPeer(NodeId peer, CacheRequest request) {
    return request
        .send(wanted.key().request(ObjectRequest.CACHE_SET, 0), environment.to(peer))
        .thenApply(
            reply -> {
              if (reply instanceof Result.Failed<MemorySegment> f && f.errno() == Errno.ETIMEDOUT) {
                shared.failedPeers().put(peer, environment.nanos());
              }
              return reply;
            });
  }

  private void fetchFromPeer(NodeId peer) {
    stage = Stage.TRANSFERRING;
    var unused =
        sendToPeer(peer, new CacheRequest.Fetch(wanted.version()))
            .thenAccept(
                reply -> {
                  if (reply instanceof Result.Ok<MemorySegment>(MemorySegment bytes)) {
                    shared.counters().fromPeers.addAndGet(bytes.byteSize());
                    result.complete(reply);
                  } else {
                    peers.remove(peer);
                    probe(peers);
                  }
                });
  }

  private void fetchFromMaster() {
    stage = Stage.TRANSFERRING;
    Optional<NodeId> master = environment.masterOf(wanted.store());
    CompletionStage<Result<MemorySegment>> sent =
        master.isPresent()
            ? sendToMaster(environment.to(master.get()))
            : environment.pipeIn(
                AsyncResultCombinators.failed(
                    Errno.EBUSY, "the master of the replica set is unknown"));
    var unused =
        sent.thenAccept(
            reply -> {
              if (reply instanceof Result.Ok<MemorySegment>(MemorySegment bytes)) {
                shared.counters().fromMasters.addAndGet(bytes.byteSize());
              }
              if (reply instanceof Result.Failed<MemorySegment> f
                  && (f.errno() == Errno.EBUSY || f.errno() == Errno.EREMCHG)
                  && ++masterAttempts < MAX_MASTER_ATTEMPTS) {
                stage = Stage.AWAITING_MASTER;
              } else {
                result.complete(reply);
              }
            });
  }

  private CompletionStage<Result<MemorySegment>> sendToMaster(CacheRequest.Transport master) {
    ObjectRequest read = wanted.key().request(wanted.store().set(), wanted.version().lengthBytes());
    if (shared.rules().contains(CacheSafetyRule.FETCH_NAMED_VERSION)) {
      return new CacheRequest.Fetch(wanted.version()).send(read, master);
    }
    MemorySegment memory = MemorySegment.ofArray(new byte[read.lengthBytes()]);
    return AsyncResultCombinators.map(master.transfer(read, memory), reply -> memory);
  }
}
