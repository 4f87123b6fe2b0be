package io.troupe.osd.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.ReplicaLocation;
import io.troupe.actors.fs.StripingPolicy;
import io.troupe.actors.id.FileId;
import io.troupe.actors.replica.DataSyncReply;
import io.troupe.actors.replica.ReplicaExtents;
import io.troupe.actors.replica.StoreSnapshotRequest;
import io.troupe.actors.replica.StoreSnapshotRequest.ChangedFiles;
import io.troupe.actors.replica.StoreSnapshotRequest.Measured;
import io.troupe.actors.replica.StoreSnapshotRequest.Trimmed;
import io.troupe.actors.snapshot.SnapshotSafetyRule;
import io.troupe.actors.snapshot.SnapshotSet;
import io.troupe.actors.stream.ObjectExtent;
import io.troupe.actors.stream.ObjectRequest;
import io.troupe.actors.stream.ObjectTarget;
import io.troupe.osd.store.SimObjectStore;
import io.troupe.osd.store.SnapshotRequests;
import io.troupe.osd.store.VersionId;
import io.troupe.testkit.SeededSimulationRunner;
import java.lang.foreign.MemorySegment;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Compares the snapshots of one store with a model, while files change, snapshots come and go,
 * commits are refused, the disk fills up and the OSD crashes.
 */
final class SnapshotStoreSimTest {
  private static final int RUNS = 600;
  private static final int STEPS = 200;
  private static final int FILES = 3;
  private static final int UNIT = 2048;
  private static final int PER_OBJECT = 16;
  private static final int OBJECT = PER_OBJECT * UNIT;

  /** Several purge steps. */
  private static final int OBJECTS = 7;

  private static final int UNITS = OBJECTS * PER_OBJECT;
  private static final ReplicaLocation LOCATION =
      new ReplicaLocation(new StripingPolicy(OBJECT, 1), List.of(SimObjectStore.OSD));

  @Test
  void everySnapshotReadsAsItWasTaken() {
    SeededSimulationRunner.each(RUNS, seed -> new Simulation(seed, Optional.empty()).go());
  }

  @Test
  void theSegmentIndexFollowsAllChanges() {
    SeededSimulationRunner.each(
        RUNS / 4, seed -> new Simulation(seed, Optional.empty()).indexedFrom(seed % 50).go());
  }

  @ParameterizedTest
  @EnumSource(names = {"PRESERVE_BLOCKS", "PURGE_BEFORE_LATER_SNAPSHOTS", "KEEP_SHARED_VERSIONS"})
  void detectsEachDisabledRule(SnapshotSafetyRule rule) {
    assertThat(
            SeededSimulationRunner.anyFails(
                RUNS, seed -> new Simulation(seed, Optional.of(rule)).go()))
        .isTrue();
  }

  /** A file whose units are each filled with one byte. */
  private static final class FileModel {
    final long inode;
    final byte[] live = new byte[UNITS];

    /** The other values that each unit may have after a crash. */
    final Map<Integer, Set<Byte>> unsynced = new HashMap<>();

    final Map<Integer, byte[]> snapshots = new TreeMap<>();
    int epoch;

    /** Present once the file has no name: the last snapshot that may have it. */
    OptionalInt lastSnapshot = OptionalInt.empty();

    boolean isRetained;

    /** Whether snapshots were taken between the unlink and the retention. */
    boolean wasRetainedLate;

    FileModel(long inode) {
      this.inode = inode;
    }

    void mayHave(int unit, byte value) {
      unsynced.computeIfAbsent(unit, _ -> new HashSet<>()).add(value);
    }
  }

  private static final class Simulation {
    private final Random random;
    private final SimSnapshotOsd osd;
    private final boolean crashes;
    private final List<FileModel> files = new ArrayList<>();
    private final List<Integer> untrimmed = new ArrayList<>();
    private SnapshotSet set = SnapshotSet.NONE;
    private long nextInode = 2;
    private int knownLosses;
    private long firstIndexedStep = STEPS;

    Simulation(long seed, Optional<SnapshotSafetyRule> disabled) throws Exception {
      random = new Random(seed);
      osd = new SimSnapshotOsd(random, disabled);
      crashes = seed % 2 == 0; // a restart would hide a leak
      osd.injectFaults(true, crashes);
    }

    Simulation indexedFrom(long step) {
      firstIndexedStep = step;
      return this;
    }

    void go() throws Exception {
      for (int i = 0; i < STEPS; i++) {
        if (i >= firstIndexedStep && i % 4 == 0) {
          osd.store.indexSegments();
          for (int n = random.nextInt(100);
              n > 0 && (osd.store.runBackground() || osd.store.commit());
              n--) {}
          osd.store.requireCorrectSegmentIndex();
        }
        step();
        recover();
      }
      for (FileModel file : files) {
        for (int snapshot : file.snapshots.keySet()) {
          verify(file, snapshot);
        }
      }
      verifyBlocks();
      while (!set.live().isEmpty()) {
        removeAndMeasure();
      }
      trimAll();
      verifyBlocks();
      assertThat(osd.store.versions()).isZero();
      for (FileModel file : List.copyOf(files)) {
        assertThat(read(file, 0)).isEqualTo(file.live);
        delete(file);
      }
      verifyBlocks();
      assertThat(osd.store.objectsInIndex()).isZero();
      assertThat(osd.store.allocatedBlocks()).isZero();
    }

    private void step() throws Exception {
      while (files.stream().filter(f -> !f.isRetained).count() < FILES) {
        files.add(new FileModel(nextInode++));
      }
      FileModel any = files.get(random.nextInt(files.size()));
      FileModel file = pick(files.stream().filter(f -> !f.isRetained).toList());
      switch (random.nextInt(40)) {
        case 0, 1, 2 -> truncate(file);
        case 3, 4, 5 -> takeSnapshot();
        case 6 -> {
          if (!set.live().isEmpty()) {
            remove(pick(set.live()));
          }
        }
        case 7 -> {
          if (!untrimmed.isEmpty()) {
            trim(untrimmed.remove(random.nextInt(untrimmed.size())));
          }
        }
        case 8 -> {
          if (!set.live().isEmpty() && random.nextBoolean()) {
            removeAndMeasure();
          }
        }
        case 9 -> reap(any);
        case 10, 11 -> osd.close(any.inode);
        case 12 -> {
          if (random.nextInt(3) == 0) {
            osd.store.fill();
          } else {
            osd.store.heal();
          }
        }
        case 13, 14, 15, 16 -> {
          if (!any.snapshots.isEmpty()) {
            verify(any, pick(List.copyOf(any.snapshots.keySet())));
          }
        }
        case 17 -> verifyChangedFiles();
        case 18, 19, 20, 21 -> {
          sync(file, false);
          recover();
          file.unsynced.clear();
        }
        case 22 -> {
          for (int i = random.nextInt(60); i > 0; i--) {
            osd.step(0);
          }
        }
        case 23 -> {
          for (int object = 0; object < OBJECTS; object++) {
            write(file, object * PER_OBJECT, PER_OBJECT, random.nextInt(3) == 0);
            recover();
          }
        }
        default -> {
          int first = random.nextInt(UNITS);
          int most = PER_OBJECT - first % PER_OBJECT;
          write(
              file,
              first,
              1 + random.nextInt(random.nextBoolean() ? Math.min(2, most) : most),
              random.nextInt(5) == 0);
        }
      }
    }

    private <T> T pick(List<T> from) {
      return from.get(random.nextInt(from.size()));
    }

    // ---- live files

    private static ObjectRequest request(
        ObjectRequest.Kind kind, FileModel file, int first, int units) {
      return ObjectRequest.of(
          kind,
          ObjectTarget.live(new FileId(SimSnapshotOsd.VOLUME, file.inode), file.epoch, 1),
          new ObjectExtent(first / PER_OBJECT, first % PER_OBJECT * UNIT, units * UNIT));
    }

    private void write(FileModel file, int first, int units, boolean punches) throws Exception {
      byte value = (byte) (punches ? 0 : 1 + random.nextInt(255));
      MemorySegment data = MemorySegment.ofArray(new byte[units * UNIT]).fill(value);
      ObjectRequest request =
          request(
              punches ? ObjectRequest.Kind.PUNCH : ObjectRequest.Kind.WRITE, file, first, units);
      Result<ObjectCall.Reply> result = osd.call(file.inode, r -> ObjectCall.of(request, data, r));
      for (int unit = first; unit < first + units; unit++) {
        file.mayHave(unit, file.live[unit]);
        file.live[unit] = value;
      }
      if (result instanceof Result.Failed<ObjectCall.Reply> f) {
        assertThat(f.errno()).as(f.detail()).isEqualTo(Errno.ENOSPC);
        adopt(file);
      }
    }

    private void sync(FileModel file, boolean soon) throws Exception {
      osd.<DataSyncReply>call(file.inode, r -> new ReplicaRequest.Sync(soon, r)).orThrow();
    }

    private void truncate(FileModel file) throws Exception {
      int kept = random.nextBoolean() ? 0 : random.nextInt(UNITS);
      file.epoch++;
      osd.<Done>call(
              file.inode,
              r -> new ReplicaRequest.Truncate(file.epoch, (long) kept * UNIT, LOCATION, 0, 0, r))
          .orThrow();
      truncated(file, kept);
    }

    private void truncated(FileModel file, int kept) throws Exception {
      Arrays.fill(file.live, kept, UNITS, (byte) 0);
      file.unsynced.keySet().removeIf(unit -> unit >= kept);
      recover();
      file.unsynced.clear();
    }

    /**
     * Takes a file one step further: it is unlinked, then retained while a snapshot has it, and
     * then deleted.
     */
    private void reap(FileModel file) throws Exception {
      if (file.lastSnapshot.isEmpty()) {
        file.lastSnapshot = OptionalInt.of(set.last());
      } else if (file.snapshots.isEmpty()) {
        delete(file);
      } else if (!file.isRetained) {
        retain(file, file.lastSnapshot.getAsInt());
      }
    }

    private void retain(FileModel file, int last) throws Exception {
      if (random.nextBoolean()) {
        osd.close(file.inode);
      }
      file.epoch++;
      var retained = List.of(new StoreSnapshotRequest.RetainedFile(file.inode, file.epoch, last));
      if (osd.<List<Long>>askStore(r -> new StoreSnapshotRequest.Retain(retained, r)).isEmpty()) {
        osd.<Done>call(
                file.inode, r -> new ReplicaRequest.Truncate(file.epoch, 0, LOCATION, last, 0, r))
            .orThrow();
      }
      file.isRetained = true;
      file.wasRetainedLate = last < set.last();
      truncated(file, 0);
    }

    private void delete(FileModel file) throws Exception {
      files.remove(file);
      osd.injectFaults(true, false); // a power loss may undo the deletion of an empty file
      osd.<Done>call(file.inode, ReplicaRequest.Delete::new).orThrow();
      osd.settle(List.of());
      osd.injectFaults(true, crashes);
    }

    /** Learns which unsynced writes have survived a crash. */
    private void recover() throws Exception {
      while (knownLosses != osd.losses()) {
        knownLosses = osd.losses();
        for (FileModel file : files) {
          adopt(file);
        }
      }
    }

    private void adopt(FileModel file) throws Exception {
      osd.injectFaults(true, false);
      byte[] found = read(file, 0);
      osd.injectFaults(true, crashes);
      for (int unit = 0; unit < UNITS; unit++) {
        if (found[unit] != file.live[unit]) {
          assertThat(file.unsynced.getOrDefault(unit, Set.of()))
              .as("unit %d of file %d", unit, file.inode)
              .contains(found[unit]);
          file.mayHave(unit, file.live[unit]);
          file.live[unit] = found[unit];
        }
      }
    }

    private byte[] read(FileModel file, int snapshot) throws Exception {
      byte[] units = new byte[UNITS];
      for (int first = 0; first < UNITS; first += PER_OBJECT) {
        ObjectRequest live = request(ObjectRequest.Kind.READ, file, first, PER_OBJECT);
        byte[] bytes =
            osd.<ObjectCall.Reply>call(
                    file.inode,
                    r ->
                        ObjectCall.of(
                            snapshot == 0 ? live : live.inSnapshot(snapshot),
                            MemorySegment.NULL,
                            r))
                .orThrow()
                .bytes();
        for (int i = 0; i < PER_OBJECT; i++) {
          units[first + i] = bytes[i * UNIT];
          if (bytes[(i + 1) * UNIT - 1] != bytes[i * UNIT]) {
            throw new AssertionError("unit " + (first + i) + " is torn");
          }
        }
      }
      return units;
    }

    // ---- snapshots

    private void install(SnapshotSet next) throws Exception {
      set = next;
      osd.<Done>askStore(r -> new StoreSnapshotRequest.Install(next, false, r));
    }

    private void takeSnapshot() throws Exception {
      for (FileModel file : files) {
        if (!file.unsynced.isEmpty()) {
          sync(file, true);
        }
      }
      install(SnapshotRequests.plusOne(set));
      recover();
      for (FileModel file : files) {
        file.unsynced.clear();
        if (file.lastSnapshot.isEmpty()) {
          file.snapshots.put(set.last(), file.live.clone());
        }
      }
    }

    private void remove(int snapshot) throws Exception {
      install(SnapshotRequests.without(set, snapshot));
      files.forEach(file -> file.snapshots.remove(snapshot));
      untrimmed.add(snapshot);
    }

    private void trimAll() throws Exception {
      while (!untrimmed.isEmpty()) {
        trim(untrimmed.removeLast());
      }
    }

    private void trim(int removed) throws Exception {
      Optional<byte[]> next = Optional.empty();
      do {
        Optional<byte[]> position = next;
        Trimmed page = osd.askStore(r -> new StoreSnapshotRequest.Trim(removed, position, r));
        for (StoreSnapshotRequest.FileVersions busy : page.busy()) {
          List<VersionId> ids =
              busy.objects().stream().map(o -> new VersionId(o, busy.snapshot())).toList();
          osd.<Done>call(busy.inode(), r -> new ReplicaRequest.TrimVersions(ids, r)).orThrow();
        }
        next = page.next();
      } while (next.isPresent());
    }

    private void removeAndMeasure() throws Exception {
      trimAll();
      settle();
      int snapshot = pick(set.live());
      long measured = 0;
      Optional<byte[]> next = Optional.empty();
      do {
        Optional<byte[]> position = next;
        Measured page = osd.askStore(r -> new StoreSnapshotRequest.Measure(position, r));
        measured +=
            page.sizes().stream()
                .filter(s -> s.snapshot() == snapshot)
                .mapToLong(StoreSnapshotRequest.ExclusiveBytes::bytes)
                .sum();
        next = page.next();
      } while (next.isPresent());
      long before = osd.store.preservedBlocks();

      remove(snapshot);
      trimAll();

      // The versions that later snapshots have made of an unlinked file are freed with the file.
      long freedWithFiles =
          files.stream()
                  .filter(
                      f ->
                          f.wasRetainedLate
                              && f.lastSnapshot.getAsInt() >= snapshot
                              && set.newestUpTo(f.lastSnapshot.getAsInt()) < snapshot)
                  .count()
              * OBJECTS
              * OBJECT;
      long freed = (before - osd.store.preservedBlocks()) * 4096;
      assertThat(measured)
          .as("exclusive to snapshot %d", snapshot)
          .isBetween(freed, freed + freedWithFiles);
    }

    // ---- checks

    private void settle() throws Exception {
      for (FileModel file : files) {
        sync(file, false);
      }
      osd.settle(files.stream().map(f -> f.inode).toList());
    }

    private void verifyBlocks() throws Exception {
      recover();
      settle();
      recover();
      if (firstIndexedStep < STEPS) {
        osd.store.indexSegments(); // the round after a crash may have met a refused commit
        settle();
      }
      assertThat(osd.store.referencesNoBlockTwice()).isTrue();
      assertThat(osd.store.hasNoStrayInlineBlocks()).isTrue();
      assertThat(osd.store.unreferencedBlocks()).isZero();
    }

    private void verify(FileModel file, int snapshot) throws Exception {
      byte[] expected = Objects.requireNonNull(file.snapshots.get(snapshot));
      assertThat(read(file, snapshot))
          .as("file %d in snapshot %d", file.inode, snapshot)
          .isEqualTo(expected);
      int since =
          pick(Stream.concat(Stream.of(0), set.live().stream().filter(n -> n < snapshot)).toList());
      byte[] patched = file.snapshots.getOrDefault(since, new byte[UNITS]).clone();
      for (long next = 0; next != Long.MAX_VALUE; ) {
        long from = next;
        ReplicaExtents page =
            osd.<ReplicaExtents>call(
                    file.inode,
                    r -> new ReplicaRequest.FindSnapshotExtents(snapshot, since, from, r))
                .orThrow();
        for (ReplicaExtents.Extent e : page.extents()) {
          int first = Math.toIntExact(e.object() * PER_OBJECT + e.offset() / UNIT);
          System.arraycopy(
              expected,
              first,
              patched,
              first,
              Math.min(e.lengthBytes(), OBJECT - e.offset()) / UNIT);
        }
        assertThat(page.nextObject()).isGreaterThan(from);
        next = page.nextObject();
      }
      assertThat(patched)
          .as("extents of file %d from %d to %d", file.inode, since, snapshot)
          .isEqualTo(expected);
    }

    private void verifyChangedFiles() throws Exception {
      if (set.live().size() < 2) {
        return;
      }
      int index = 1 + random.nextInt(set.live().size() - 1);
      int snapshot = set.live().get(index);
      int since = pick(set.live().subList(0, index));
      Set<Long> listed = new HashSet<>();
      Optional<byte[]> next = Optional.empty();
      do {
        Optional<byte[]> position = next;
        ChangedFiles page =
            osd.askStore(r -> new StoreSnapshotRequest.ListChanged(since, snapshot, position, r));
        listed.addAll(page.inodes());
        next = page.next();
      } while (next.isPresent());
      for (FileModel file : files) {
        if (file.snapshots.containsKey(snapshot) && !listed.contains(file.inode)) {
          assertThat(file.snapshots.get(snapshot))
              .as("unlisted file %d from %d to %d", file.inode, since, snapshot)
              .isEqualTo(file.snapshots.getOrDefault(since, new byte[UNITS]));
        }
      }
    }
  }
}
