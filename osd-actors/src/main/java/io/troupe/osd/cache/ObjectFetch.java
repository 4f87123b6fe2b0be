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
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Fetches one version of an object: from the first peer that has it, or else from the master. If
 * peers want the object at the same time, this cache waits for one that is already fetching it or
 * has a higher {@linkplain CacheLocator#rank rank}, so the master sends it once.
 *
 * <p>That holds only if a cache asks the master after a round in which all peers have answered. A
 * fill therefore waits for a peer that does not answer, within the limit of {@link PeerFailures},
 * unless a client needs the object.
 *
 * <p>A peer never holds a request while it waits for the object. Such requests could fill the flow
 * control windows between two caches in both directions. The waiting cache polls instead.
 */
final class ObjectFetch {
  private static final Logger LOG = LoggerFactory.getLogger(ObjectFetch.class);

  /** Covers a queue of several caches' fetches at a slow origin, and a second attempt. */
  private static final long PEER_WAIT_NANOS = Duration.ofMinutes(5).toNanos();

  /** Replaces {@link #PEER_WAIT_NANOS} once a client waits. */
  private static final long URGENT_PEER_WAIT_NANOS = Duration.ofSeconds(3).toNanos();

  /** One attempt is made per {@link #poll}, while the master is unknown or busy. */
  private static final int MAX_MASTER_ATTEMPTS = 10;

  /** A peer with a hung disk answers each probe, but no request for the object. */
  private static final int MAX_PEER_TRANSFERS = 5;

  /** What all fetches of a cache share. */
  record Shared(
      CacheEnvironment environment,
      CacheCounters counters,
      PeerFailures peerFailures,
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

  /** The peers that have the object, but cannot send it. */
  private final Set<NodeId> excluded = new HashSet<>();

  private Stage stage = Stage.PROBING;

  /** The peer to wait for if no other has the object. */
  private Optional<NodeId> awaited = Optional.empty();

  /** A peer that has not answered in this round, and so may have the object. */
  private Optional<NodeId> silent = Optional.empty();

  private boolean isUrgent;
  private long peerDeadlineNanos;

  /** Numbers the rounds of probes, so that late replies are ignored. */
  private int round;

  private boolean isFullRound;
  private int unanswered;
  private int peerTransfers;
  private int masterAttempts;

  ObjectFetch(CachedObject wanted, Shared shared) {
    this.wanted = wanted;
    this.shared = shared;
    this.environment = shared.environment();
    this.peerDeadlineNanos = environment.nanos() + PEER_WAIT_NANOS;
  }

  CompletionStage<Result<MemorySegment>> start() {
    for (NodeId peer : onlinePeers()) {
      if (!isWorthAsking(peer) && shared.peerFailures().beginRecheck(peer, environment.nanos())) {
        var unused = sendProbe(peer);
      }
    }
    probeAll();
    return result;
  }

  /**
   * Shortens the wait for peers, because a client waits for the object. May precede {@link #start}.
   */
  void hurry() {
    isUrgent = true;
    long deadline = environment.nanos() + URGENT_PEER_WAIT_NANOS;
    if (deadline - peerDeadlineNanos < 0) {
      peerDeadlineNanos = deadline;
    }
  }

  /** Repeats what has to be repeated. To be called several times a second. */
  void poll() {
    if (stage == Stage.AWAITING_MASTER) {
      fetchFromMaster("master-busy");
    } else if (stage != Stage.TRANSFERRING && environment.nanos() - peerDeadlineNanos > 0) {
      fetchFromMaster(isUrgent ? "client-waits" : "peer-too-slow");
    } else if (stage == Stage.AWAITING_PEER) {
      awaited
          .or(() -> silent)
          .filter(peers()::contains)
          .ifPresentOrElse(peer -> probe(List.of(peer), false), this::probeAll);
    }
  }

  /**
   * Handles the probe of a peer that wants the same object, and returns whether that peer should
   * wait for this cache.
   */
  boolean onProbe(NodeId peer) {
    if (stage == Stage.TRANSFERRING
        || stage == Stage.AWAITING_MASTER
        || rank(environment.self()) > rank(peer)) {
      return true;
    }
    // The peer may have answered this cache's probe before it wanted the object.
    if (peers().contains(peer)) {
      await(peer);
    }
    return false;
  }

  private List<NodeId> onlinePeers() {
    return environment
        .locator()
        .peers(
            environment.self(),
            wanted.key().file(),
            wanted.key().object(),
            environment.masterOf(wanted.store().store()),
            wanted.isPinned());
  }

  /** Not stored, because peers go offline and return while a fetch waits. */
  private List<NodeId> peers() {
    return onlinePeers().stream().filter(this::isWorthAsking).toList();
  }

  private boolean isWorthAsking(NodeId peer) {
    return !excluded.contains(peer)
        && !shared.peerFailures().isStalled(peer, environment.nanos())
        && shared.peerFailures().isWorthWaitingFor(peer, wanted.isPinned() && !isUrgent);
  }

  private long rank(NodeId node) {
    return CacheLocator.rank(node, wanted.key().file(), wanted.key().object());
  }

  private void await(NodeId peer) {
    if (awaited.isEmpty() || rank(peer) > rank(awaited.get())) {
      awaited = Optional.of(peer);
    }
  }

  private void probeAll() {
    probe(peers(), true);
  }

  private void probe(List<NodeId> targets, boolean areAllPeers) {
    stage = Stage.PROBING;
    awaited = Optional.empty();
    silent = Optional.empty();
    isFullRound = areAllPeers;
    unanswered = targets.size();
    int ofRound = ++round;
    for (NodeId peer : targets) {
      var unused =
          sendProbe(peer)
              .thenAccept(
                  reply -> {
                    if (ofRound == round && stage == Stage.PROBING) {
                      onProbeReply(peer, reply);
                    }
                  });
    }
    if (targets.isEmpty()) {
      endRound();
    }
  }

  private void onProbeReply(NodeId peer, Result<MemorySegment> reply) {
    CacheEntryState state =
        reply instanceof Result.Ok<MemorySegment>(MemorySegment states)
            ? CacheEntryState.decode(states).getFirst()
            : CacheEntryState.ABSENT;
    if (state.isPresent()) {
      fetchFromPeer(peer);
      return;
    }
    if (state == CacheEntryState.LOADING) {
      await(peer);
    } else if (isUnanswered(reply) && isWorthAsking(peer)) {
      silent = Optional.of(peer);
    }
    if (--unanswered == 0) {
      endRound();
    }
  }

  private void endRound() {
    if (awaited.isPresent() || silent.isPresent()) {
      stage = Stage.AWAITING_PEER;
    } else if (isFullRound) {
      fetchFromMaster(peers().size() < onlinePeers().size() ? "peer-failed" : "no-peer-has-it");
    } else {
      probeAll(); // otherwise all caches that waited for the same peer would ask the master
    }
  }

  /** EBUSY comes from a full queue, or from a cache that is starting. */
  private static boolean isUnanswered(Result<MemorySegment> reply) {
    return reply instanceof Result.Failed<MemorySegment> f
        && (f.errno() == Errno.ETIMEDOUT || f.errno() == Errno.EBUSY);
  }

  private CompletionStage<Result<MemorySegment>> sendProbe(NodeId peer) {
    return sendToPeer(peer, new CacheRequest.Probe(environment.self(), wanted.version()));
  }

  private CompletionStage<Result<MemorySegment>> sendToPeer(NodeId peer, CacheRequest request) {
    return request
        .send(wanted.key().request(0).inCache(), environment.to(peer))
        .thenApply(
            reply -> {
              if (isUnanswered(reply)) {
                shared.peerFailures().onFailure(peer, environment.nanos());
              } else {
                shared.peerFailures().onAnswer(peer);
              }
              return reply;
            });
  }

  private void fetchFromPeer(NodeId peer) {
    stage = Stage.TRANSFERRING;
    long sentNanos = environment.nanos();
    var unused =
        sendToPeer(peer, new CacheRequest.Fetch(wanted.version()))
            .thenAccept(
                reply -> {
                  if (reply instanceof Result.Ok<MemorySegment>(MemorySegment bytes)) {
                    shared.peerFailures().onTransfer(peer);
                    shared.counters().fromPeers.addAndGet(bytes.byteSize());
                    result.complete(reply);
                    return;
                  }
                  if (isUnanswered(reply)) {
                    shared.peerFailures().onTransferFailure(peer, sentNanos, environment.nanos());
                  }
                  if (!isUnanswered(reply) || ++peerTransfers >= MAX_PEER_TRANSFERS) {
                    excluded.add(peer);
                  }
                  probeAll();
                });
  }

  private void fetchFromMaster(String reason) {
    stage = Stage.TRANSFERRING;
    Optional<NodeId> master = environment.masterOf(wanted.store().store());
    CompletionStage<Result<MemorySegment>> sent =
        master.isPresent()
            ? sendToMaster(environment.to(master.get()))
            : environment.pipeIn(
                AsyncResultCombinators.failed(
                    Errno.EBUSY, "the master of the replica set is unknown"));
    var unused =
        sent.thenAccept(
            reply -> {
              if (LOG.isDebugEnabled()) {
                LOG.debug(
                    "event=fetched-from-master file={} object={} reason={} peers={} result={}",
                    wanted.key().file(),
                    wanted.key().object(),
                    reason,
                    onlinePeers().size(),
                    reply instanceof Result.Failed<MemorySegment> f ? f.errno() : "ok");
              }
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
    ObjectRequest read =
        wanted
            .key()
            .request(wanted.version().lengthBytes())
            .inPart(wanted.store().part())
            .inSet(wanted.store().set());
    if (shared.rules().contains(CacheSafetyRule.FETCH_NAMED_VERSION)) {
      return new CacheRequest.Fetch(wanted.version()).send(read, master);
    }
    MemorySegment memory = MemorySegment.ofArray(new byte[read.lengthBytes()]);
    return AsyncResultCombinators.map(master.transfer(read, memory), reply -> memory);
  }
}
