package io.troupe.osd.replica;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.ErasureCode;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.replica.DataSyncReply;
import io.troupe.actors.replica.StoreSnapshotRequest;
import io.troupe.actors.snapshot.SnapshotSet;
import io.troupe.osd.migration.MigrationSafetyRules;
import io.troupe.osd.migration.OutgoingMigrationRequest;
import io.troupe.osd.store.FileDataHandle;
import io.troupe.osd.store.MigrationBlockReader;
import io.troupe.osd.store.MigrationState;
import io.troupe.osd.store.ObjectReadPlan;
import io.troupe.osd.store.ObjectStoreException;
import io.troupe.osd.store.SimObjectStore;
import io.troupe.osd.store.SimStoreCoder;
import io.troupe.osd.store.SnapshotRequests;
import io.troupe.osd.store.VersionId;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.UUID;
import java.util.function.Consumer;

/**
 * A simulated OSD for migration tests, with its own disk and log. It runs one file's real core over
 * the real object store, and can be killed, lose power, or stop the replica cleanly.
 */
final class SimMigrationOsd {

  /** Carries requests and data between OSDs. */
  interface Network {
    void ask(
        SimMigrationOsd from,
        int generation,
        long ticket,
        OutgoingMigrationRequest migrationRequest);

    void copy(
        SimMigrationOsd from,
        int generation,
        MigrationTransport.ObjectTransfer objectTransfer,
        List<MigrationBlockReader.Range> ranges);

    void forward(SimMigrationOsd from, MigrationState.Migrated where, ReplicaRequest request);
  }

  final OsdId id;
  final SimObjectStore store;
  private final FileId file;
  private final Random random;
  private final Network network;
  private final MigrationSafetyRules rules;
  private SimReplicaMailbox mailbox;
  private SimReplicaEntity entity;
  private FileDataHandle objects;
  private boolean moveTimer;

  /** How long the timer of a migration really takes. */
  Duration moveTick = Duration.ofMillis(200);

  private int generation;

  SimMigrationOsd(
      int number, FileId file, Random random, Network network, MigrationSafetyRules rules)
      throws Exception {
    this.id = new OsdId(new UUID(1, number));
    this.file = file;
    this.random = random;
    this.network = network;
    this.rules = rules;
    this.store =
        SimObjectStore.stepwise(
            random.nextLong(),
            0,
            random.nextBoolean() ? 0 : 1000,
            random.nextBoolean() ? 1000 : 1 << 20);
    if (random.nextBoolean()) {
      store.stage(0, 6, 8);
    }
    this.objects = open();
    begin();
  }

  /** Restarts as the master of a coded set. */
  SimStoreCoder useCode(ErasureCode code) throws Exception {
    SimStoreCoder coder = store.useCode(code);
    objects = open();
    begin();
    return coder;
  }

  private FileDataHandle open() throws ObjectStoreException {
    store.hold(false); // the inode number may have to be recorded first
    FileDataHandle opened = store.open(file);
    store.hold(true);
    return opened;
  }

  private void begin() {
    moveTimer = false;
    generation++;
    mailbox = new SimReplicaMailbox();
    entity = new SimReplicaEntity(objects, mailbox, new Transport(), rules);
    entity.core.begin();
  }

  @Override
  public String toString() {
    return id
        + " "
        + objects.migrationState()
        + " epoch "
        + objects.truncateEpoch()
        + (objects.isDeleted() ? " deleted" : "")
        + " "
        + mailbox
        + " "
        + entity;
  }

  int generation() {
    return generation;
  }

  MigrationState residence() {
    return objects.migrationState();
  }

  long incarnation() {
    return objects.incarnation();
  }

  boolean isDeleted() {
    return objects.isDeleted();
  }

  void submit(ReplicaRequest request) {
    entity.core.submit(request);
  }

  /** Converts a migration request of this OSD to the request that the target receives. */
  ReplicaRequest requestFor(
      OutgoingMigrationRequest migrationRequest, Consumer<Result<Long>> answer) {
    Consumer<Result<Done>> done = result -> answer.accept(result.map(d -> 0L));
    return switch (migrationRequest) {
      case OutgoingMigrationRequest.PrepareTarget q ->
          new ReplicaRequest.PrepareTarget(
              q.number(), q.truncateEpoch(), Optional.of(id), q.newestSnapshot(), done);
      case OutgoingMigrationRequest.Truncate q ->
          new ReplicaRequest.Truncate(q.epoch(), q.sizeBytes(), q.location(), 0, 0, done);
      case OutgoingMigrationRequest.Sync _ ->
          new ReplicaRequest.Sync(
              false, result -> answer.accept(result.map(DataSyncReply::incarnation)));
      case OutgoingMigrationRequest.TakeOwnership q ->
          new ReplicaRequest.TakeOwnership(
              q.number(),
              q.truncateEpoch(),
              q.places(),
              q.formerOsdsIncluding(id),
              q.fences(),
              done);
      case OutgoingMigrationRequest.Discard q ->
          new ReplicaRequest.Discard(q.number(), Optional.of(id), done);
      case OutgoingMigrationRequest.Delete _ -> new ReplicaRequest.Delete(done);
      case OutgoingMigrationRequest.NotifyMrc _ ->
          throw new IllegalArgumentException("this goes to the MRC");
    };
  }

  /** Delivers an event, unless the core that it is meant for has been replaced. */
  void deliver(int expectedGeneration, Consumer<PerFileRequestScheduler> event) {
    if (expectedGeneration == generation) {
      event.accept(entity.core);
    }
  }

  private final class Transport implements MigrationTransport {
    private final int ownGeneration = generation;

    @Override
    public void copy(ObjectTransfer objectTransfer) {
      mailbox.read(
          () -> {
            if (objectTransfer.truncateEpoch() != objects.truncateEpoch()) {
              throw new AssertionError("a truncate has freed blocks that are being read");
            }
            try {
              MemorySegment memory = MemorySegment.ofArray(new byte[objectTransfer.sizeBytes()]);
              network.copy(
                  SimMigrationOsd.this, ownGeneration, objectTransfer, objectTransfer.read(memory));
            } catch (ObjectStoreException e) {
              mailbox.soon(
                  () ->
                      entity.core.copied(
                          objectTransfer.ticket(),
                          objectTransfer.object(),
                          0,
                          Result.failed(e.errno(), e.detail())));
            }
          },
          entity.core::copyRead);
    }

    @Override
    public void pace(long ticket, long bytes) {
      mailbox.soon(() -> entity.core.paced(ticket));
    }

    @Override
    public void ask(long ticket, OutgoingMigrationRequest migrationRequest) {
      network.ask(SimMigrationOsd.this, ownGeneration, ticket, migrationRequest);
    }

    @Override
    public void forward(MigrationState.Migrated where, ReplicaRequest request) {
      network.forward(SimMigrationOsd.this, where, request);
    }

    @Override
    public void wakeMoveAfter(Duration delay) {
      moveTimer = true;
    }
  }

  // ---- snapshots

  /**
   * Commits all writes, as the clients do before a snapshot. Returns false if the request is held
   * up.
   */
  boolean flush() {
    List<Result<DataSyncReply>> reply = new ArrayList<>();
    submit(new ReplicaRequest.Sync(false, reply::add));
    while (step()) {}
    return !reply.isEmpty() && reply.getFirst() instanceof Result.Ok<DataSyncReply>;
  }

  void install(SnapshotSet set) {
    SnapshotRequests.install(objects, store::commit, set);
  }

  /** Reads live data, bypassing the core. */
  byte[] peek(long object, int offset, int length) throws ObjectStoreException {
    ObjectReadPlan range = objects.content().locate(object, offset, length);
    return range
        .read(MemorySegment.ofArray(new byte[range.scratchBytes()]))
        .toArray(ValueLayout.JAVA_BYTE);
  }

  /** Requests the trimming after a removal, and returns true if all of it has succeeded at once. */
  boolean trim(int removed) {
    List<Result<Done>> replies = new ArrayList<>();
    int requests = 0;
    Optional<byte[]> next = Optional.empty();
    do {
      Optional<byte[]> position = next;
      if (!(SnapshotRequests.<StoreSnapshotRequest.Trimmed>ask(
              objects, this::step, r -> new StoreSnapshotRequest.Trim(removed, position, r))
          instanceof Result.Ok<StoreSnapshotRequest.Trimmed>(var page))) {
        return false;
      }
      for (StoreSnapshotRequest.FileVersions busy : page.busy()) {
        requests++;
        submit(
            new ReplicaRequest.TrimVersions(
                busy.objects().stream().map(o -> new VersionId(o, busy.snapshot())).toList(),
                replies::add));
      }
      next = page.next();
    } while (next.isPresent());
    while (replies.size() < requests && step()) {}
    return replies.stream().filter(Result.ok(Done.DONE)::equals).count() == requests;
  }

  // ---- simulation steps

  /** Runs one pending task. Returns false if there is none. */
  boolean step() {
    return mailbox.step(random) || store.runSync() || store.commit() || store.runBackground();
  }

  /** Runs one step of the disk or the log. */
  void disk() {
    switch (random.nextInt(3)) {
      case 0 -> store.runSync();
      case 1 -> store.commit();
      default -> store.runBackground();
    }
  }

  boolean fireTimer(boolean ofMove) {
    if (!ofMove) {
      return mailbox.fireTimer();
    }
    if (!moveTimer) {
      return false;
    }
    moveTimer = false;
    entity.core.onMigrationTimer(moveTick);
    return true;
  }

  /** Advances the time by a day and runs the background sweep. */
  void sweep() {
    store.advanceTime(Duration.ofDays(1));
    while (store.runBackground()) {}
    List<FileId> ignored = store.filesWithPendingWork();
    store.hold(false); // the first background task waits for the log
    store.runBackground();
    store.hold(true);
  }

  void stop() {
    entity.stop();
  }

  /** Replaces a core that has stopped, and returns whether unsynced data was lost. */
  boolean replaceIfStopped() throws Exception {
    if (!entity.hasStopped()) {
      return false;
    }
    long before = objects.incarnation();
    entity.core.onStopped();
    objects = open();
    begin();
    return objects.incarnation() != before;
  }

  void crash(boolean losesPower) throws Exception {
    if (losesPower) {
      store.losePower();
    } else {
      store.kill();
    }
    objects = open();
    begin();
  }
}
