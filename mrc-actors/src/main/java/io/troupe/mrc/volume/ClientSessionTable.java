package io.troupe.mrc.volume;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.session.ClientStatus;
import io.troupe.actors.session.NodeProcess;
import io.troupe.actors.session.PartitionServerIncarnation;
import io.troupe.actors.session.SessionEvent;
import io.troupe.actors.session.SessionLease;
import io.troupe.actors.time.StallExcludingClock;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.mrc.namespace.SessionOpenFileRecords;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.apache.pekko.actor.typed.ActorRef;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The durable client sessions of a partition. Opens and locks are counted in memory under the actor
 * to which a session is attached. When that state is lost, because the Volume has restarted or
 * another actor has attached, the session's files are <i>reserved</i> until its client has reported
 * again. Meanwhile they are not deleted, and no other client gets a lock on them.
 *
 * <p>A lock record is synced before the first lock is granted, and its removal is synced before a
 * revoked lock goes to another client. A session has therefore kept its locks on a file if it has
 * the record. The clock stops while the MRC hangs, so that nothing expires then. One thread, no
 * I/O.
 */
final class ClientSessionTable implements LockSessionOperations {
  private static final Logger LOG = LoggerFactory.getLogger(ClientSessionTable.class);
  private static final Duration TICK = Duration.ofSeconds(1);

  /** A client that has not renewed for this long is not expected to reply or write soon. */
  private static final Duration SILENCE_THRESHOLD = Duration.ofSeconds(10);

  /** Most files are closed sooner, as are a scan's speculative opens, and cost no record. */
  private static final long RECORD_AFTER_MILLIS = 3_500;

  private static final int RECORDS_PER_CHANGE = 256;
  private static final int MAX_SESSIONS = 50_000;

  /** The partition's in-memory opens and locks. */
  interface OpenFileState {
    List<Long> openFiles(ActorRef<SessionEvent> actor);

    /** Drops all opens and locks that are counted under the actor. */
    void drop(ActorRef<SessionEvent> actor);

    void dropLocks(long inode, ActorRef<SessionEvent> actor);

    /** A reservation of the file has ended. */
    void released(long inode);
  }

  private final PartitionId partition;
  private final ClientSessionTimeouts settings;
  private final PartitionRuntimeServices context;
  private final Consumer<QueuedMetadataChange<?>> changes;
  private final OpenFileState openState;
  private final Map<UUID, ClientSession> byId = new LinkedHashMap<>();
  private final Map<ActorRef<SessionEvent>, ClientSession> byActor = new HashMap<>();
  private final FilesAwaitingSessionReclaim reservedOpens = new FilesAwaitingSessionReclaim();
  private final FilesAwaitingSessionReclaim reservedLocks = new FilesAwaitingSessionReclaim();
  private final StallExcludingClock clock;
  private boolean isTicking;

  ClientSessionTable(
      PartitionId partition,
      ClientSessionTimeouts settings,
      PartitionRuntimeServices context,
      Consumer<QueuedMetadataChange<?>> changes,
      OpenFileState openState) {
    this.partition = partition;
    this.settings = settings;
    this.context = context;
    this.clock = new StallExcludingClock(TICK, context::nanos);
    this.changes = changes;
    this.openState = openState;
  }

  // ---- life cycle

  /** Reserves what the records show, before any request is answered. */
  void recover(List<SessionOpenFileRecords.Entry> entries) {
    for (SessionOpenFileRecords.Entry e : entries) {
      ClientSession s = session(e.session(), e.host());
      s.recorded.add(e.inode());
      if (e.isLocked()) {
        s.locked.computeIfAbsent(e.inode(), i -> new ClientSession.LockRecord()).isStored = true;
      }
    }
    byId.values().forEach(this::reserve);
    context.process().ifPresent(this::endPredecessors);
  }

  private ClientSession session(UUID id, Optional<NodeProcess> host) {
    ClientSession s = byId.computeIfAbsent(id, i -> new ClientSession(id, host, clock.millis()));
    scheduleTick();
    return s;
  }

  private void endPredecessors(NodeProcess running) {
    byId.values().stream()
        .filter(s -> s.host.filter(running::replaces).isPresent())
        .toList()
        .forEach(this::end);
  }

  /**
   * Answers a renewal.
   *
   * @param isGraceOver whether files that are neither counted nor reserved are already treated as
   *     closed
   */
  Result<SessionLease> renew(
      VolumeCommand.RenewSession c, PartitionServerIncarnation now, boolean isGraceOver) {
    if (c.verify().size() > VolumeCommand.MAX_REOPENED) {
      return Result.failed(
          Errno.EINVAL,
          "too many locked files to verify in one session renewal: " + c.verify().size());
    }
    ClientSession attached = byActor.get(c.session());
    if (attached != null && !attached.id.equals(c.id())) {
      return Result.failed(Errno.EINVAL, "the client already has another session");
    }
    if (byId.size() >= MAX_SESSIONS && !byId.containsKey(c.id())) {
      byId.values().stream()
          .min(Comparator.comparingLong(s -> s.renewedMillis))
          .filter(this::isPastGrace)
          .ifPresent(this::expire);
      return Result.failed(Errno.EAGAIN, "partition " + partition + " has too many sessions");
    }
    ClientSession s = session(c.id(), c.host());
    s.renewedMillis = clock.millis();
    s.holder = c.holder();
    s.knowsSpans = !c.label().isEmpty();
    if (attached == null) {
      s.isLate |= s.actor.isEmpty() && isGraceOver;
      attach(s, c.session());
    } else if (c.reportedEpoch() == s.epoch && !s.hasReported) {
      s.hasReported = true;
      s.isLate = false;
      releaseUnreported(s, Set.copyOf(openState.openFiles(c.session())));
    }
    List<Long> lost = c.verify().stream().filter(i -> !s.locked.containsKey(i)).toList();
    return Result.ok(
        new SessionLease(now, s.epoch, settings.lockGrace().toMillis(), lost, s.isLate));
  }

  /** A late renewal of a dead process does no harm: the live one attaches and reports again. */
  private void attach(ClientSession s, ActorRef<SessionEvent> actor) {
    detach(s);
    s.actor = Optional.of(actor);
    s.hasReported = false;
    byActor.put(actor, s);
    newEpoch(s);
    openState.openFiles(actor).forEach(inode -> opened(inode, actor));
  }

  private void newEpoch(ClientSession s) {
    s.epoch = context.random() | 1;
  }

  private void detach(ClientSession s) {
    List.copyOf(s.unrecordedOpens.keySet()).forEach(s::record);
    reserve(s);
    Optional<ActorRef<SessionEvent>> former = s.actor;
    s.actor = Optional.empty();
    former.ifPresent(byActor::remove);
    former.ifPresent(openState::drop);
  }

  private void reserve(ClientSession s) {
    s.recorded.forEach(inode -> reservedOpens.add(inode, s));
    s.locked.keySet().forEach(inode -> reservedLocks.add(inode, s));
  }

  private void releaseUnreported(ClientSession s, Set<Long> open) {
    for (long inode : List.copyOf(s.recorded)) {
      if (reservedLocks.of(inode).contains(s) && s.unlock(inode)) {
        newEpoch(
            s); // a gate may have removed the file from the report, which the client must learn
      }
      if (!open.contains(inode)) {
        s.unrecord(inode);
      }
      if (reservedOpens.remove(inode, s)) {
        openState.released(inode);
      }
    }
    flush(s);
  }

  /** Ends the session with that UUID, if there is one. */
  void end(String id) {
    byId.values().stream().filter(s -> s.id.toString().equals(id)).findAny().ifPresent(this::end);
  }

  /** Ends a session whose client may still rely on its locks. */
  void evict(ClientSession s) {
    Duration notice = ClientStatus.EVICTION_NOTICE.minusMillis(silentMillis(s));
    s.noticeEndNanos = OptionalLong.of(context.nanos() + notice.toNanos());
    end(s);
  }

  private void end(ClientSession s) {
    detach(s);
    releaseUnreported(s, Set.of());
  }

  private void expire(ClientSession s) {
    if (!s.recorded.isEmpty()) {
      LOG.warn(
          "partition={} session={} files={} event=session-expired",
          partition,
          s.id,
          s.recorded.size());
    }
    end(s);
  }

  private void scheduleTick() {
    if (!isTicking && !byId.isEmpty()) {
      isTicking = true;
      clock.tick();
      context.schedule(TICK, this::tick);
    }
  }

  private void tick() {
    long now = clock.millis();
    isTicking = false;
    scheduleTick();
    for (ClientSession s : List.copyOf(byId.values())) {
      while (!s.unrecordedOpens.isEmpty()
          && now - s.unrecordedOpens.firstEntry().getValue() > RECORD_AFTER_MILLIS) {
        s.record(s.unrecordedOpens.firstEntry().getKey());
      }
      if (isSilentFor(s, s.isEmpty() ? settings.lockGrace() : settings.timeout())) {
        expire(s);
      }
      flush(s);
      if (s.actor.isEmpty() && s.isEmpty()) {
        byId.remove(s.id);
      }
    }
  }

  private boolean isSilentFor(ClientSession s, Duration time) {
    return silentMillis(s) > time.toMillis();
  }

  long silentMillis(ClientSession s) {
    return clock.millis() - s.renewedMillis;
  }

  List<ClientSession> all() {
    return List.copyOf(byId.values());
  }

  private boolean isPastGrace(ClientSession s) {
    return isSilentFor(s, settings.lockGrace());
  }

  // ---- opens

  void opened(long inode, ActorRef<SessionEvent> actor) {
    ClientSession s = byActor.get(actor);
    if (s != null && !s.recorded.contains(inode)) {
      s.unrecordedOpens.putIfAbsent(inode, clock.millis());
    }
  }

  /** Handles this actor's last close of the file. */
  void closed(long inode, ActorRef<SessionEvent> actor) {
    ClientSession s = byActor.get(actor);
    if (s != null && !reservedOpens.of(inode).contains(s)) {
      boolean wasLocked = s.unlock(inode);
      s.unrecord(inode);
      if (wasLocked) {
        write(s, List.of(inode), false, result -> {});
      }
    }
  }

  boolean isReserved(long inode) {
    return !reservedOpens.of(inode).isEmpty();
  }

  /** Whether the file is reserved for a responsive session other than the given one. */
  boolean isReservedForActive(long inode, Optional<ActorRef<SessionEvent>> except) {
    return isReserved(inode)
        && reservedOpens.of(inode).stream()
            .anyMatch(
                s ->
                    !isSilentFor(s, SILENCE_THRESHOLD) && except.filter(s::isAttachedTo).isEmpty());
  }

  boolean isSilent(ActorRef<SessionEvent> actor) {
    ClientSession s = byActor.get(actor);
    return s != null && isSilentFor(s, SILENCE_THRESHOLD);
  }

  boolean knowsSpans(ActorRef<SessionEvent> actor) {
    ClientSession s = byActor.get(actor);
    return s != null && s.knowsSpans;
  }

  // ---- locks

  @Override
  public long epoch(ActorRef<SessionEvent> actor) {
    ClientSession s = byActor.get(actor);
    return s == null ? 0 : s.epoch;
  }

  @Override
  public void recordLocks(long inode, ActorRef<SessionEvent> actor, Consumer<Result<Done>> then) {
    ClientSession s = Objects.requireNonNull(byActor.get(actor));
    ClientSession.LockRecord wanted =
        s.locked.computeIfAbsent(inode, i -> new ClientSession.LockRecord());
    if (wanted.isStored) {
      then.accept(Result.ok(Done.DONE));
      return;
    }
    long epoch = s.epoch;
    s.record(inode);
    write(
        s,
        List.of(inode),
        true,
        result -> {
          wanted.isStored |= result instanceof Result.Ok<Done>;
          then.accept(
              wanted.equals(s.locked.get(inode)) && epoch == epoch(actor)
                  ? result
                  : Result.failed(
                      Errno.EAGAIN,
                      "the client's session changed while the request was in progress"));
        });
  }

  @Override
  public void locksReported(long inode, ActorRef<SessionEvent> actor) {
    ClientSession s = byActor.get(actor);
    if (s != null && reservedLocks.remove(inode, s)) {
      openState.released(inode);
    }
  }

  @Override
  public boolean areLocksReserved(long inode) {
    return !reservedLocks.of(inode).isEmpty();
  }

  @Override
  public boolean isReservedForOthers(long inode, ActorRef<SessionEvent> actor) {
    return reservedLocks.of(inode).stream().anyMatch(s -> !s.isAttachedTo(actor));
  }

  private Stream<ClientSession> withReserved(long inode, List<ActorRef<SessionEvent>> actors) {
    return Stream.concat(
        reservedLocks.of(inode).stream(),
        actors.stream().map(byActor::get).filter(Objects::nonNull));
  }

  @Override
  public boolean awaitsSilent(long inode, List<ActorRef<SessionEvent>> claimants) {
    return withReserved(inode, claimants)
        .anyMatch(s -> s.locked.containsKey(inode) && isSilentFor(s, SILENCE_THRESHOLD));
  }

  @Override
  public boolean isOverdue(ActorRef<SessionEvent> actor) {
    ClientSession s = byActor.get(actor);
    return s != null && isPastGrace(s);
  }

  @Override
  public boolean revokeOverdue(long inode, List<ActorRef<SessionEvent>> owners) {
    for (ClientSession s : withReserved(inode, owners).filter(this::isPastGrace).toList()) {
      if (s.unlock(inode)) {
        LOG.warn("partition={} session={} inode={} event=locks-revoked", partition, s.id, inode);
        newEpoch(s);
        reservedLocks.add(inode, s);
        write(s, List.of(inode), true, result -> {});
      }
      s.actor.ifPresent(actor -> openState.dropLocks(inode, actor));
    }
    return reservedLocks.of(inode).stream().anyMatch(s -> !s.locked.containsKey(inode));
  }

  // ---- records

  private void flush(ClientSession s) {
    List<Long> dirty = List.copyOf(s.dirty);
    for (int from = 0; from < dirty.size(); from += RECORDS_PER_CHANGE) {
      write(
          s,
          dirty.subList(from, Math.min(dirty.size(), from + RECORDS_PER_CHANGE)),
          false,
          result -> {});
    }
  }

  /** Stores the present state of these files. After a failure the next tick tries again. */
  private void write(
      ClientSession s, List<Long> inodes, boolean syncs, Consumer<Result<Done>> then) {
    List<Long> closed = inodes.stream().filter(i -> !s.recorded.contains(i)).toList();
    List<SessionOpenFileRecords.Entry> open =
        inodes.stream()
            .filter(s.recorded::contains)
            .map(i -> new SessionOpenFileRecords.Entry(s.id, i, s.locked.containsKey(i), s.host))
            .toList();
    List<Long> revoked =
        inodes.stream()
            .filter(i -> !s.locked.containsKey(i) && reservedLocks.of(i).contains(s))
            .toList();
    inodes.forEach(s.dirty::remove);
    s.writesInFlight++;
    QueuedMetadataChange<Done> change =
        QueuedMetadataChange.reclaiming(
            n -> {
              closed.forEach(inode -> n.removeSessionFile(s.id, inode));
              open.forEach(n::putSessionFile);
              return Result.ok(Done.DONE);
            },
            result -> {
              s.writesInFlight--;
              if (result instanceof Result.Ok<Done>) {
                releaseAfterNotice(s, revoked);
              } else {
                s.dirty.addAll(inodes);
              }
              then.accept(result);
            });
    changes.accept(syncs || !revoked.isEmpty() ? change.synced() : change);
  }

  private void releaseAfterNotice(ClientSession s, List<Long> revoked) {
    Runnable release = () -> revoked.forEach(inode -> revocationStored(s, inode));
    long nanos = s.noticeEndNanos.isEmpty() ? 0 : s.noticeEndNanos.getAsLong() - context.nanos();
    if (nanos > 0) {
      context.schedule(Duration.ofNanos(nanos), release);
    } else {
      release.run();
    }
  }

  private void revocationStored(ClientSession s, long inode) {
    if (!s.locked.containsKey(inode) && reservedLocks.remove(inode, s)) {
      openState.released(inode);
    }
  }
}
