package io.troupe.gateway.fs;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.FsException;
import io.troupe.actors.errors.Result;
import io.troupe.actors.file.FileCommand;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.DirectoryEntry;
import io.troupe.actors.fs.Name;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.snapshot.QuiesceStep;
import io.troupe.actors.snapshot.SnapshotInfo;
import io.troupe.actors.snapshot.SnapshotList;
import io.troupe.actors.trash.TrashEntry;
import io.troupe.actors.trash.TrashPage;
import io.troupe.actors.trash.TrashRequest;
import io.troupe.actors.volume.DirectoryPage;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.gateway.snapshot.SnapshotInodeNumbers;
import io.troupe.mrc.namespace.MetadataTableId;
import io.troupe.mrc.volume.SimActorRefs;
import io.troupe.mrc.volume.SimMrc;
import io.troupe.osd.replica.SimOsd;
import io.troupe.osd.store.SimReplicaSet;
import io.troupe.osd.store.SimStoreContents;
import io.troupe.testkit.SimEventLoop;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import org.apache.pekko.actor.typed.ActorRef;

/**
 * Takes, reads and removes snapshots on a {@link ClusterSim}, while a {@link SnapshotSimWorkload}
 * changes files, the {@link ClusterFaultInjector} injects faults, and files migrate. It checks that
 *
 * <ul>
 *   <li>each snapshot is one moment between its request and the reply ({@link
 *       SnapshotHistoryChecker}),
 *   <li>each snapshot reads the same every time, also after a power loss of all machines,
 *   <li>a trash, if the volume has one, gives removed files back with their content,
 *   <li>nothing is left over after all snapshots, and then all files, are removed.
 * </ul>
 */
final class SnapshotSim {
  /** Several blocks, so that a preserved version may cover a part of an object. */
  static final int OBJECT_BYTES = 16 << 10;

  private static final Duration LIMIT = Duration.ofHours(2);
  private static final Duration HOUSEKEEPING_INTERVAL = Duration.ofSeconds(1);

  /** Long enough for clients to report their closes, and for deleted files to be reaped. */
  private static final Duration SETTLE_TIME = Duration.ofSeconds(20);

  private static final int MAX_CLEANUP_SECONDS = 120;
  private static final List<MetadataTableId> TEMPORARY_TABLES =
      List.of(
          MetadataTableId.VERSION,
          MetadataTableId.CHANGED,
          MetadataTableId.RETAINED,
          MetadataTableId.GARBAGE);

  /** What runs have covered. */
  enum Event {
    SNAPSHOT,
    FILE_COMPARED,
    FILE_COMPARED_AFTER_FAULT,
    SNAPSHOT_READ_AGAIN,
    PARTICIPANT_LEFT_OUT,
    MIGRATION,
    MIGRATION_OF_DELETED_FILE,
    DISK_LOST,
    RESTORE
  }

  /** A snapshot, the moments of its request and reply, and its content at the first read. */
  private static final class Taken {
    final SnapshotInfo info;
    final TrackedFile.Period period;
    final boolean followsFault;
    Optional<String> firstRead = Optional.empty();

    Taken(SnapshotInfo info, TrackedFile.Period period, boolean followsFault) {
      this.followsFault = followsFault;
      this.info = info;
      this.period = period;
    }
  }

  private final ClusterSim cluster;
  private final SimEventLoop events;
  private final SnapshotHistoryChecker history;
  private final SnapshotSimWorkload workload;

  /** The administrator's client, which no fault hits directly. */
  private final SimMount admin;

  private final List<Taken> snapshots = new ArrayList<>();
  private final Map<Event, Integer> counts = new EnumMap<>(Event.class);
  private final SnapshotSimFocus focus;
  private final boolean splitsParts;

  private int names;
  private int startedSplits;

  SnapshotSim(long seed, ClusterSimSafetyRules rules, SnapshotSimFocus focus) throws IOException {
    this(seed, rules, focus, ClusterSimSettings.DEFAULT, cluster -> {});
  }

  /** Starts a run on a cluster that the caller may extend first. */
  SnapshotSim(
      long seed,
      ClusterSimSafetyRules rules,
      SnapshotSimFocus focus,
      ClusterSimSettings settings,
      Consumer<ClusterSim> extend)
      throws IOException {
    this.focus = focus;
    splitsParts = settings.hasShortSpans();
    cluster = new ClusterSim(seed, rules, settings.withObjectBytes(OBJECT_BYTES), focus::draw);
    extend.accept(cluster);
    events = cluster.events;
    history = new SnapshotHistoryChecker(events);
    workload = new SnapshotSimWorkload(cluster, history);
    admin = new SimMount(cluster.mounts.size(), SimMount.Kind.CLOSE_TO_OPEN, cluster);
    admin.link.makeReliable();
    cluster.consistencyModel.onDataAtRisk = history::markUnsyncedAtRisk;
    cluster.clusterFaultInjector.setWorkload(workload);
    cluster.osds.forEach(osd -> osd.enableSnapshots(cluster, rules.ofSnapshots()));
    cluster.startServers();
    focus.disturb(cluster);
    keepHouse();
    events.runFor(QuiesceStep.SILENCE_LIMIT); // a new coordinator waits that long
    workload.speedUp();
    cluster.mounts.forEach(workload::start);
  }

  /** Stops idle entities, as their timeout does, and wakes those with pending work. */
  private void keepHouse() {
    for (OsdId id : cluster.stores()) {
      cluster
          .runningOsd(id)
          .ifPresent(
              osd -> {
                if (events.oneIn(8)) {
                  osd.passivateAll();
                } else {
                  osd.wakeFilesWithPendingWork();
                }
              });
    }
    cluster.mrc.purgeTrash();
    events.after(HOUSEKEEPING_INTERVAL, this::keepHouse);
  }

  Map<Event, Integer> run() {
    administer();
    if (focus == SnapshotSimFocus.NO_FAULTS) {
      assertThat(history.files)
          .as("files that are not compared exactly")
          .noneMatch(TrackedFile::isAtRisk);
    }
    snapshots.forEach(this::verify);
    // An OSD frees the blocks of a failed commit only at its next start.
    if (events.oneIn(2)
        || cluster.scenario.faults().contains(ClusterFaultInjector.Kind.DISK_FAULT)) {
      cluster.clusterFaultInjector.blackout();
      events.runUntil(workload::isDone, LIMIT);
      snapshots.forEach(this::verify);
    }
    restoreFromTrash();
    while (!snapshots.isEmpty()) {
      remove(events.oneOf(snapshots));
      if (events.oneIn(2)) {
        awaitCleanup(this::isTrimmed);
        snapshots.forEach(this::verify);
      }
    }
    restoreFromTrash();
    if (hasTrash()) {
      this.<Done>askMrc(
          r -> new VolumeCommand.Trash(new TrashRequest.SetRetention(Duration.ZERO, r)));
    }
    awaitCleanup(() -> isTrimmed() && leftovers().isEmpty());
    TrackedFile.Period now = new TrackedFile.Period(events.moment(), events.moment());
    List<TrackedFile.Found> live = readDirectory(cluster.directory);
    history.checkSyncedData("the volume", live, now);
    var unused = history.checkOneMoment("the volume", live, now);

    checkThatUnlinkingFreesAllBlocks(live);
    cluster.osds.forEach(
        osd ->
            osd.set()
                .ifPresent(
                    set -> count(Event.DISK_LOST, set.count(SimReplicaSet.Event.DISK_LOST))));
    return counts;
  }

  /**
   * Checks that the removal of each snapshot frees what was reported as exclusive to it, and
   * returns the sum. The programs pause for each snapshot, because an OSD attributes the blocks of
   * an unlinked but open file to a snapshot that lacks the file.
   */
  long runAndCompareFreedBytes() {
    for (int i = 0; i < 4; i++) {
      events.runFor(Duration.ofMillis(100));
      workload.stop();
      events.runUntil(workload::isDone, LIMIT);
      events.runFor(SETTLE_TIME);
      take();
      workload.resume();
    }
    events.runFor(Duration.ofMillis(100));
    workload.stop();
    long sum = 0;
    while (!snapshots.isEmpty()) {
      long before = settledBytes();
      Taken snapshot = events.oneOf(snapshots);
      Long exclusive = call(fs -> fs.snapshots().exclusiveBytes()).get(snapshot.info.number());
      remove(snapshot);
      long freed = before - settledBytes();
      assertThat(exclusive)
          .as("the exclusive bytes of snapshot %d", snapshot.info.number())
          .isEqualTo(freed);
      sum += freed;
    }
    return sum;
  }

  /**
   * Finds the blocks that a deleted or migrated file has left on an OSD, which are not preserved
   * versions. An unlinked file may remain on the MRC, with its blocks, while the session of a dead
   * client has it open.
   */
  private void checkThatUnlinkingFreesAllBlocks(List<TrackedFile.Found> live) {
    live.forEach(file -> call(fs -> fs.unlink(cluster.directory, file.name())));
    awaitCleanup(
        () ->
            leftovers().isEmpty()
                && storedInodes().stream()
                    .allMatch(inode -> cluster.mrc.exists(inode) || mayBeRolledBack(inode)));
  }

  /** A fault may undo an unsynced create, after the file's data has reached an OSD. */
  private boolean mayBeRolledBack(long inode) {
    return history.files.stream()
        .filter(file -> file.inode == inode)
        .allMatch(file -> file.isAtRisk() && !file.isCreationSynced());
  }

  private List<Long> storedInodes() {
    return cluster.osds.stream().flatMap(osd -> osd.contents().inodes().stream()).toList();
  }

  private long storedBlocks() {
    return cluster.osds.stream().mapToLong(osd -> osd.contents().blocks()).sum();
  }

  private long settledBytes() {
    awaitCleanup(this::isTrimmed);
    events.runFor(SETTLE_TIME);
    return storedBlocks() * 4096;
  }

  private void count(Event event, int more) {
    counts.merge(event, more, Integer::sum);
  }

  // ---- the administrator

  /** Runs random steps beside the programs and the faults, and then ends both. */
  private void administer() {
    for (int steps = events.random.nextInt(6, 14); steps > 0; steps--) {
      events.runFor(Duration.ofMillis(events.random.nextInt(events.oneIn(6) ? 1_500 : 60)));
      int what = snapshots.isEmpty() ? 0 : events.random.nextInt(10);
      if (what < 4) {
        take();
      } else if (what < 7) {
        workload.speedUp();
        for (int files = splitsParts ? 8 : 2; files > 0; files--) {
          migrate();
        }
      } else if (what < 8) {
        remove(events.oneOf(snapshots));
      } else {
        verifyUnlessUnreachable(events.oneOf(snapshots));
      }
    }
    workload.stop();
    cluster.clusterFaultInjector.stop();
    cluster.repairNetwork();
    events.runUntil(
        () ->
            workload.isDone()
                && cluster.mrc.isRunning()
                && cluster.stores().stream().allMatch(osd -> cluster.runningOsd(osd).isPresent()),
        LIMIT);
  }

  private <T> Result<T> tryCall(Function<VolumeFileSystem, CompletionStage<Result<T>>> call) {
    CompletableFuture<Result<T>> reply = new CompletableFuture<>();
    admin.call(call, reply::complete);
    events.runUntil(reply::isDone, LIMIT);
    return reply.join();
  }

  private <T> T call(Function<VolumeFileSystem, CompletionStage<Result<T>>> call) {
    return tryCall(call).orThrow();
  }

  private void take() {
    workload.speedUp();
    events.runFor(Duration.ofMillis(events.random.nextInt(30)));
    String name = "s" + ++names;
    long requested = events.moment();
    events.trace("SNAPSHOT", name, "is requested at", requested);
    Result<SnapshotInfo> result =
        tryCall(fs -> fs.snapshots().create(name, SnapshotInfo.Origin.MANUAL));
    events.trace("SNAPSHOT", name, result);
    if (result instanceof Result.Ok<SnapshotInfo>(SnapshotInfo info)) {
      snapshots.add(
          new Taken(
              info,
              new TrackedFile.Period(requested, events.moment()),
              cluster.clusterFaultInjector.count() > 0));
      count(Event.SNAPSHOT, 1);
      count(Event.PARTICIPANT_LEFT_OUT, info.leftOut().size());
      if (!info.leftOut().isEmpty()) {
        requireFaults(info);
      }
      if (events.oneIn(3)) {
        verifyUnlessUnreachable(snapshots.getLast());
      }
    } else {
      requireFaults(result);
    }
  }

  private void requireFaults(Object outcome) {
    assertThat(focus)
        .as("the faults that explain %s", outcome)
        .isNotEqualTo(SnapshotSimFocus.NO_FAULTS);
  }

  /** A removal that fails is repeated when all snapshots are removed. */
  private void remove(Taken snapshot) {
    events.trace("SNAPSHOT", snapshot.info.name(), "is removed");
    snapshots.remove(snapshot);
    if (tryCall(fs -> fs.snapshots().remove(snapshot.info.name()))
        instanceof Result.Failed<?> failed) {
      requireFaults(failed);
    }
  }

  /** Starts to migrate a stripe of any file, which may be deleted. */
  private void migrate() {
    List<TrackedFile> files = history.files.stream().filter(file -> file.inode != 0).toList();
    if (files.isEmpty()) {
      return;
    }
    TrackedFile file = events.oneOf(files);
    OsdId from =
        cluster
            .stores()
            .get(
                Math.floorMod(
                    file.inode + events.random.nextInt(cluster.scenario.stripeWidth()),
                    ClusterSimScenario.OSDS));
    Event event =
        cluster.mrc.exists(file.inode) ? Event.MIGRATION : Event.MIGRATION_OF_DELETED_FILE;
    events.trace(event, file.inode, "from", from);
    FileId id = new FileId(SimMrc.PARTITION.volume(), file.inode);
    if (splitsParts && events.oneIn(2)) {
      split(id, from);
      return;
    }
    cluster.mrc.askFile(
        id,
        new FileCommand.MoveFrom(
            from,
            SimActorRefs.to(started -> count(event, started instanceof Result.Ok<?> ? 1 : 0))));
  }

  int startedSplits() {
    return startedSplits;
  }

  /** Claims so much data that the split covers the snapshots, also beyond the file's size. */
  private void split(FileId file, OsdId drawn) {
    OsdId from =
        cluster.mrc.exists(file.inode())
            ? events.oneOf(cluster.mrc.describe(file.inode()).xlocs().orElseThrow().osds()).store()
            : drawn;
    cluster.mrc.askFile(
        file,
        new FileCommand.Rebalance(
            from,
            Optional.empty(),
            1L << 20,
            SimActorRefs.to(started -> startedSplits += started instanceof Result.Ok<?> ? 1 : 0)));
  }

  // ---- the trash

  private boolean hasTrash() {
    return cluster.mrc.count(MetadataTableId.TRASH) > 0;
  }

  /** Restores a third of the removed files. The history then expects their last content. */
  private void restoreFromTrash() {
    if (!hasTrash()) {
      return;
    }
    Map<Long, TrashEntry> byInode = new HashMap<>();
    for (long next = Long.MAX_VALUE; next != 0; ) {
      long before = next;
      TrashPage page =
          askMrc(
              r ->
                  new VolumeCommand.Trash(
                      new TrashRequest.ListEntries(cluster.directory, before, 8, r)));
      page.entries().forEach(entry -> byInode.put(entry.inode(), entry));
      next = page.next();
    }
    for (TrackedFile file : history.files) {
      if (!file.isAtRisk() && file.last().name.isEmpty() && events.oneIn(3)) {
        assertThat(byInode).as("the trash").containsKey(file.inode);
        long removedMicros = Objects.requireNonNull(byInode.get(file.inode)).removedMicros();
        Name name = Name.of("restored" + ++names);
        events.trace(Event.RESTORE, file.inode, name);
        TrackedFile.State state =
            file.change(
                Optional.of(name),
                file.last().content,
                admin,
                TrackedFile.SyncedBy.DIRECTORY,
                events.moment());
        this.<Attributes>askMrc(
            r -> new VolumeCommand.Restore(cluster.directory, removedMicros, file.inode, name, r));
        state.returned = events.moment();
        count(Event.RESTORE, 1);
      }
    }
  }

  private <T> T askMrc(Function<ActorRef<Result<T>>, VolumeCommand.Asked> command) {
    CompletableFuture<Result<T>> reply = new CompletableFuture<>();
    cluster.mrc.ask(command.apply(SimActorRefs.to(reply::complete)));
    events.runUntil(reply::isDone, LIMIT);
    return reply.join().orThrow();
  }

  // ---- checks

  private void verifyUnlessUnreachable(Taken snapshot) {
    try {
      verify(snapshot);
    } catch (FsException e) {
      if (!cluster.clusterFaultInjector.explain(e.errno())) {
        throw e;
      }
    }
  }

  private void verify(Taken snapshot) {
    events.trace("SNAPSHOT", snapshot.info.name(), "is read");
    long all =
        call(fs -> fs.lookup(cluster.directory, SnapshotInodeNumbers.DIRECTORY_NAME)).inode();
    List<TrackedFile.Found> tree =
        readDirectory(call(fs -> fs.lookup(all, Name.of(snapshot.info.name()))).inode());
    String what = "snapshot " + snapshot.info.name();
    if (snapshot.firstRead.isPresent()) {
      assertThat(tree.toString())
          .as("%s at a later read", what)
          .isEqualTo(snapshot.firstRead.get());
      count(Event.SNAPSHOT_READ_AGAIN, 1);
      return;
    }
    snapshot.firstRead = Optional.of(tree.toString());
    history.checkSyncedData(what, tree, snapshot.period);
    if (snapshot.info.leftOut().isEmpty()) {
      count(
          snapshot.followsFault ? Event.FILE_COMPARED_AFTER_FAULT : Event.FILE_COMPARED,
          history.checkOneMoment(what, tree, snapshot.period));
    }
  }

  private List<TrackedFile.Found> readDirectory(long directory) {
    List<TrackedFile.Found> tree = new ArrayList<>();
    DirectoryPage page = new DirectoryPage(List.of(), 0, false);
    while (!page.last()) {
      long cookie = page.next();
      page = call(fs -> fs.readDirectory(directory, cookie, 100));
      page.entries().forEach(entry -> tree.add(read(entry)));
    }
    return tree;
  }

  /**
   * The history then decides whether a fault explains the blocks that the client reports as lost.
   */
  private Result<Integer> readLostAsZeros(long handle, long offset, MemorySegment into) {
    Result<Integer> whole = tryCall(fs -> fs.read(handle, offset, into));
    if (CheckedSystemCalls.lostOffset(whole).isEmpty()) {
      return whole;
    }
    int block = ClusterSim.OBJECT_BYTES;
    if (into.byteSize() <= block) {
      // The bytes before the lost ones may be synced, and must be readable.
      long intact = CheckedSystemCalls.lostOffset(whole).orElseThrow() - offset;
      into.fill((byte) 0);
      if (intact > 0) {
        readLostAsZeros(handle, offset, into.asSlice(0, intact)).orThrow();
      }
      return Result.ok((int) into.byteSize());
    }
    int first = readLostAsZeros(handle, offset, into.asSlice(0, block)).orThrow();
    return readLostAsZeros(handle, offset + block, into.asSlice(block)).map(rest -> first + rest);
  }

  private TrackedFile.Found read(DirectoryEntry entry) {
    long inode = entry.attributes().inode();
    OpenedFile opened = call(fs -> fs.open(inode, false));
    byte[] content = new byte[(int) opened.attributes().sizeBytes()];
    Result<Integer> length = readLostAsZeros(opened.handle(), 0, MemorySegment.ofArray(content));
    var unused = tryCall(fs -> fs.release(opened.handle()));
    if (inode != SnapshotInodeNumbers.inVolume(inode)) {
      assertThat(length.orThrow())
          .as("the bytes read from %s", entry.name())
          .isEqualTo(content.length);
      assertThat(entry.attributes().sizeBytes())
          .as("the listed size of %s", entry.name())
          .isEqualTo(content.length);
    }
    return new TrackedFile.Found(
        SnapshotInodeNumbers.inVolume(inode),
        entry.name(),
        Arrays.copyOf(content, length.orThrow()));
  }

  /**
   * Also removes the snapshots whose creation or removal has failed in the eyes of the
   * administrator.
   */
  private boolean isTrimmed() {
    SnapshotList list = call(fs -> fs.snapshots().list());
    List<SnapshotInfo> unwanted =
        list.snapshots().stream()
            .filter(info -> snapshots.stream().noneMatch(s -> s.info.equals(info)))
            .toList();
    unwanted.forEach(info -> call(fs -> fs.snapshots().remove(info.name())));
    return unwanted.isEmpty() && list.removing() == 0;
  }

  private void awaitCleanup(BooleanSupplier isDone) {
    for (int seconds = 0; !isDone.getAsBoolean(); seconds++) {
      if (seconds == MAX_CLEANUP_SECONDS) {
        throw new AssertionError(
            "the cleanup does not end: "
                + "inodes "
                + storedInodes()
                + " have blocks, "
                + leftovers()
                + " "
                + call(fs -> fs.snapshots().list()));
      }
      events.runFor(Duration.ofSeconds(1));
    }
  }

  private List<String> leftovers() {
    List<String> found = new ArrayList<>();
    TEMPORARY_TABLES.stream()
        .filter(table -> cluster.mrc.count(table) > 0)
        .forEach(table -> found.add(table.index()));
    for (SimOsd osd : cluster.osds) {
      SimStoreContents held = osd.contents();
      // The members of a set reclaim space only by whole segments.
      boolean leaks = osd.set().isEmpty() && held.unreferencedBlocks() != 0;
      if (held.versions() > 0 || held.markers() > 0 || held.hasStrayInlineBlocks() || leaks) {
        found.add("OSD " + cluster.osds.indexOf(osd) + ": " + held);
      }
    }
    return found;
  }
}
