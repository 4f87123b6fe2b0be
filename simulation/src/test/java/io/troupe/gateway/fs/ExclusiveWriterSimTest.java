package io.troupe.gateway.fs;

import static io.troupe.actors.ask.AsyncResultCombinators.map;
import static io.troupe.actors.ask.AsyncResultCombinators.then;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Acl;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.Caller;
import io.troupe.actors.fs.FileTime;
import io.troupe.actors.fs.Name;
import io.troupe.actors.id.FileId;
import io.troupe.actors.replica.ReplicaCommand;
import io.troupe.actors.volume.AttributeChange;
import io.troupe.actors.volume.BufferedMetadataChange;
import io.troupe.actors.volume.RenameMode;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.actors.volume.XattrMode;
import io.troupe.gateway.succession.IdempotencyRecord;
import io.troupe.mrc.volume.SimActorRefs;
import io.troupe.mrc.volume.SimMrc;
import io.troupe.osd.replica.SimOsd;
import io.troupe.testkit.SeededSimulationRunner;
import io.troupe.testkit.SimNetworkLink;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.function.LongFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The calls that a file's only user completes locally, and the round trips of the others. */
final class ExclusiveWriterSimTest {
  private static final int PAGE = 4096;
  private static final long ROOT = FileId.ROOT_INODE;

  /** A file that the first mount has created, and the bytes that it must have. */
  private static final class NewFile {
    final ScriptedClusterSim sim;
    final Name name;
    final long inode;
    long handle;
    byte[] expected = {};
    int writes;

    NewFile(ScriptedClusterSim sim, String name) {
      this(sim, name, false);
    }

    NewFile(ScriptedClusterSim sim, String name, boolean usesMknod) {
      this.sim = sim;
      this.name = Name.of(name);
      var unused = sim.call(sim.first, fs -> fs.lookup(ROOT, Name.of(name)));
      OpenedFile file =
          call(
              fs ->
                  usesMknod
                      ? then(
                          fs.makeNode(ROOT, Name.of(name), 0100644, 0, Caller.ROOT),
                          made -> fs.open(made.inode(), false))
                      : fs.create(ROOT, Name.of(name), 0644, Caller.ROOT, true, false));
      inode = file.attributes().inode();
      handle = file.handle();
      sim.first.opened(handle, inode);
    }

    <T> T call(Function<VolumeFileSystem, CompletionStage<Result<T>>> call) {
      return sim.call(sim.first, call).orThrow();
    }

    MemorySegment nextData(int offset, int length) {
      expected = Arrays.copyOf(expected, Math.max(expected.length, offset + length));
      Arrays.fill(expected, offset, offset + length, (byte) (1 + writes++ % 255));
      return MemorySegment.ofArray(Arrays.copyOfRange(expected, offset, offset + length));
    }

    void write(int offset, int length) {
      write(offset, length, WriteMode.BACK);
    }

    void write(int offset, int length, WriteMode mode) {
      MemorySegment data = nextData(offset, length);
      call(
          fs ->
              switch (mode) {
                case BACK -> fs.write(handle, offset, data, false);
                case THROUGH -> fs.writeThrough(handle, offset, data, false);
                case BEFORE_SYNC -> fs.writeBeforeSync(handle, offset, data, false);
              });
      sim.first.written(handle);
    }

    void append(int length, WriteMode mode) {
      long end = expected.length;
      MemorySegment data = nextData(expected.length, length);
      long offset = call(fs -> fs.append(handle, data, false, mode));
      sim.first.written(handle);
      assertThat(offset).isEqualTo(end);
    }

    /** Starts an append whose reply the mount's process never sends. */
    CompletableFuture<Result<Long>> appendWithoutReply(int length, WriteMode mode) {
      MemorySegment data = nextData(expected.length, length);
      AtomicInteger attempts = new AtomicInteger();
      return sim.start(
              sim.first,
              fs -> {
                CompletionStage<Result<Long>> reply = fs.append(handle, data, false, mode);
                return attempts.getAndIncrement() == 0
                    ? new CompletableFuture<Result<Long>>()
                    : reply;
              })
          .whenComplete((_, _) -> sim.first.written(handle));
    }

    void appendFromOtherMount(int length) {
      MemorySegment data = nextData(expected.length, length);
      onOtherMount(
          other -> sim.call(sim.second, fs -> fs.append(other, data, false, WriteMode.BACK)));
    }

    private long openOnOtherMount() {
      sim.call(sim.second, fs -> fs.lookup(ROOT, name)).orThrow();
      return sim.call(sim.second, fs -> fs.open(inode, false)).orThrow().handle();
    }

    void writeFromOtherMount(int offset, int length) {
      MemorySegment data = nextData(offset, length);
      onOtherMount(other -> sim.call(sim.second, fs -> fs.write(other, offset, data, false)));
    }

    private void onOtherMount(LongFunction<Result<?>> write) {
      long other = openOnOtherMount();
      write.apply(other).orThrow();
      sim.call(sim.second, fs -> fs.fsync(other)).orThrow();
      sim.call(sim.second, fs -> fs.release(other)).orThrow();
    }

    /** Returns whether the MRC was not involved. */
    boolean truncate(int size) {
      Attributes before = call(fs -> fs.getAttributes(inode));
      Attributes after = call(fs -> fs.truncateOpenFile(inode, size));
      sim.first.written(handle);
      expected = Arrays.copyOf(expected, size);
      assertThat(after.sizeBytes()).isEqualTo(size);
      return after.truncateEpoch() == before.truncateEpoch();
    }

    void sync() {
      call(fs -> fs.fdatasync(handle));
    }

    void close() {
      call(fs -> fs.flush(handle));
      call(fs -> fs.release(handle));
      sim.first.released(handle);
    }

    long openAgain() {
      long other = call(fs -> fs.open(inode, false)).handle();
      sim.first.opened(other, inode);
      return other;
    }

    /** Replaces the handle, either after its close or before it. */
    void reopen(boolean closesFirst) {
      if (closesFirst) {
        close();
        handle = openAgain();
      } else {
        long next = openAgain();
        close();
        handle = next;
      }
    }

    void check(int offset, int length) {
      check(sim.first, handle, offset, length);
    }

    void checkFromOtherMount() {
      check(sim.second, openOnOtherMount(), 0, expected.length + 1);
    }

    private void check(SimMount mount, long through, int offset, int length) {
      byte[] found = new byte[length];
      int read =
          sim.call(mount, fs -> fs.read(through, offset, MemorySegment.ofArray(found))).orThrow();
      assertThat(Arrays.copyOf(found, read))
          .isEqualTo(
              Arrays.copyOfRange(
                  expected,
                  Math.min(offset, expected.length),
                  Math.min(offset + length, expected.length)));
    }
  }

  /** Creates a file. After a burst of other creates, its name is buffered too. */
  private static NewFile newFile(long seed, boolean followsBurst) throws IOException {
    ScriptedClusterSim sim = new ScriptedClusterSim(seed, true);
    var unused = sim.call(sim.first, fs -> fs.getAttributes(ROOT));
    sim.pass(1);
    for (int i = 0; followsBurst && i < 12; i++) {
      new NewFile(sim, "earlier" + i).close();
    }
    return new NewFile(sim, "file", seed % 4 == 0);
  }

  /** Takes the upper quartile, because the first steps and periodic requests add round trips. */
  private static long usualRoundTrips(NewFile file, Runnable step) {
    file.sim.cluster.setNetwork(SimNetworkLink.Profile.IN_ORDER);
    long[] counts =
        IntStream.range(0, 60)
            .mapToLong(
                _ -> {
                  long before = file.sim.first.roundTrips();
                  step.run();
                  return file.sim.first.roundTrips() - before;
                })
            .sorted()
            .toArray();

    return counts[counts.length * 3 / 4];
  }

  @Test
  void aSyncedWriteAfterATruncateAtTheMrcTakesOneRoundTrip() throws IOException {
    NewFile log = newFile(1, false);
    log.write(0, 512, WriteMode.BACK);
    log.call(fs -> fs.fsync(log.handle));
    log.call(fs -> fs.truncateOpenFile(log.inode, 0));
    log.expected = new byte[0];

    long trips =
        usualRoundTrips(
            log,
            () -> {
              log.write(log.expected.length, 512, WriteMode.BEFORE_SYNC);
              log.call(fs -> fs.fsync(log.handle));
            });

    assertThat(trips).isEqualTo(1);
    log.checkFromOtherMount();
  }

  @Test
  void aSyncedAppendTakesOneRoundTrip() throws IOException {
    for (WriteMode mode : new WriteMode[] {WriteMode.BACK, WriteMode.BEFORE_SYNC}) {
      NewFile log = newFile(1, false);

      long trips =
          usualRoundTrips(
              log,
              () -> {
                log.append(512, mode);
                log.call(fs -> fs.fsync(log.handle));
              });

      assertThat(trips).as("%s", mode).isEqualTo(1);
    }
  }

  @Test
  void anAppenderBuffersAgainAfterAnotherClientHasLeft() throws IOException {
    NewFile log = newFile(1, false);
    log.appendFromOtherMount(10);
    for (int i = 0; i < 4; i++) {
      log.sim.pass(2);
      log.append(10, WriteMode.BACK);
    }

    assertThat(usualRoundTrips(log, () -> log.append(10, WriteMode.BACK))).isZero();
    assertThat(usualRoundTrips(log, () -> log.append(10, WriteMode.THROUGH))).isEqualTo(1);
    log.checkFromOtherMount();
  }

  @Test
  void anOsdPlacesEachAppendWhileASilentClientHasTheFileOpen() throws IOException {
    NewFile log = newFile(1, false);
    ScriptedClusterSim sim = log.sim;
    SimMount silent = sim.cluster.mounts.getLast();
    sim.call(silent, fs -> fs.open(log.inode, false)).orThrow();
    silent.pauseUntil(sim.in(1_000));
    for (int i = 0; i < 60; i++) {
      sim.pass(2);
      log.append(10, WriteMode.BACK);
    }

    assertThat(usualRoundTrips(log, () -> log.append(10, WriteMode.BACK))).isEqualTo(1);
    assertThat(usualRoundTrips(log, () -> log.write(log.expected.length, 10))).isZero();
  }

  @Test
  void appendsOfTwoMountsNeverOverlap() {
    SeededSimulationRunner.each(
        200,
        seed -> {
          Random random = new Random(seed * 0x9E3779B97F4A7C15L);
          NewFile log = newFile(seed, random.nextBoolean());
          ScriptedClusterSim sim = log.sim;
          List<CompletableFuture<Result<Long>>> offsets = new ArrayList<>();
          for (int i = 0; i < 40; i++) {
            byte[] line = new byte[100];
            Arrays.fill(line, (byte) (i + 1));
            if (i > 0 && random.nextInt(10) == 0) {
              offsets.add(sim.start(sim.second, fs -> appendAndClose(fs, log, line)));
            } else {
              offsets.add(
                  sim.start(
                      sim.first,
                      fs ->
                          fs.append(
                              log.handle, MemorySegment.ofArray(line), false, WriteMode.BACK)));
              sim.await(offsets.getLast()).orThrow();
            }
            sim.pass(random.nextInt(4) == 0 ? 2 : 0);
          }

          log.expected = new byte[100 * offsets.size()];
          for (int i = 0; i < offsets.size(); i++) {
            int at = sim.await(offsets.get(i)).orThrow().intValue();
            Arrays.fill(log.expected, at, at + 100, (byte) (i + 1));
          }
          assertThat(log.expected).doesNotContain(0);
          log.checkFromOtherMount();
        });
  }

  private static CompletionStage<Result<Long>> appendAndClose(
      VolumeFileSystem fs, NewFile log, byte[] line) {
    return then(
        then(fs.lookup(ROOT, log.name), _ -> fs.open(log.inode, false)),
        file ->
            then(
                fs.append(file.handle(), MemorySegment.ofArray(line), false, WriteMode.BACK),
                offset -> map(fs.release(file.handle()), _ -> offset)));
  }

  @Test
  void aResentAppendThatWasNotBufferedLeavesAnotherClientsDataAlone() throws IOException {
    NewFile log = newFile(1, false);
    log.append(10, WriteMode.BACK);
    var record =
        new IdempotencyRecord() {
          Optional<Note> saved = Optional.empty();

          @Override
          public Optional<Note> before() {
            return saved;
          }

          @Override
          public void note(Note note) {
            saved = Optional.of(note);
          }
        };
    MemorySegment line = MemorySegment.ofArray(new byte[] {-1});
    Function<VolumeFileSystem, CompletionStage<Result<Long>>> append =
        fs -> record.during(() -> fs.append(log.handle, line, false, WriteMode.BACK));
    log.call(append);
    assertThat(log.truncate(10)).as("only the note is left").isTrue();
    log.appendFromOtherMount(20);

    assertThat(log.call(append)).isEqualTo(30L);
    log.check(0, 30);
  }

  /** The record of a request whose process dies before it saves a second note. */
  private static final class FirstNoteOnly implements IdempotencyRecord {
    private Optional<Note> saved = Optional.empty();

    @Override
    public Optional<Note> before() {
      return saved;
    }

    @Override
    public void note(Note note) {
      saved = saved.or(() -> Optional.of(note));
    }

    long append(NewFile log, MemorySegment line) {
      return log.call(fs -> during(() -> fs.append(log.handle, line, false, WriteMode.BACK)));
    }
  }

  @Test
  void aResentAppendIsNotMistakenForAnotherClientsEqualOne() throws IOException {
    NewFile log = newFile(1, false);
    log.append(10, WriteMode.BACK);
    MemorySegment line = log.nextData(10, 5);
    FirstNoteOnly request = new FirstNoteOnly();
    request.append(log, line);
    log.call(fs -> fs.truncateOpenFile(log.inode, 10)); // leaves only the note
    killMount(log.sim);
    log.onOtherMount(
        other -> log.sim.call(log.sim.second, fs -> fs.append(other, line, false, WriteMode.BACK)));

    assertThat(request.append(log, line)).isEqualTo(15);
    log.check(0, 15);
  }

  @Test
  void aResentAppendThatWasJustJournaledIsNotRepeated() throws IOException {
    NewFile log = newFile(1, false);
    log.append(10, WriteMode.BACK);
    MemorySegment line = log.nextData(10, 5);
    FirstNoteOnly request = new FirstNoteOnly();
    request.append(log, line);
    killMount(log.sim);

    assertThat(request.append(log, line)).isEqualTo(10);
    log.checkFromOtherMount();
  }

  @ParameterizedTest
  @CsvSource({"20, 10", "12, 12", "4, 4"})
  void aResentAppendIsRepeatedOnlyIfATruncateHasCutIt(int size, int offset) throws IOException {
    NewFile log = newFile(1, false);
    ScriptedClusterSim sim = log.sim;
    sim.cluster.setNetwork(SimNetworkLink.Profile.IN_ORDER);
    log.append(10, WriteMode.BACK);
    MemorySegment line = log.nextData(10, 5);
    FirstNoteOnly request = new FirstNoteOnly();
    request.append(log, line);
    Attributes seen = sim.call(sim.second, fs -> fs.lookup(ROOT, log.name)).orThrow();
    assertThat(seen.sizeBytes()).as("the recall has sent the append").isEqualTo(15);
    sim.first.killFor(Duration.ofSeconds(10));
    sim.call(sim.second, fs -> fs.truncate(log.inode, size)).orThrow();
    sim.pass(20);

    assertThat(request.append(log, line)).isEqualTo(offset);

    log.expected = Arrays.copyOf(log.expected, Math.max(size, offset + 5));
    MemorySegment.ofArray(log.expected).asSlice(offset).copyFrom(line);
    log.checkFromOtherMount();
  }

  @Test
  void aNewFileGetsAttributesAndAnAclWithoutARoundTrip() throws IOException {
    NewFile file = newFile(1, true);
    Name tag = Name.of("user.tag");
    // user::rw-, user:7:rwx, group::r--, mask::rwx, other::---
    byte[] acl =
        HexFormat.of()
            .parseHex(
                "0200000001000600ffffffff020007000700000004000400ffffffff10000700ffffffff20000000ffffffff");
    long before = file.sim.first.roundTrips();

    file.call(fs -> fs.setXattr(file.inode, tag, new byte[] {1}, XattrMode.SET));
    file.call(fs -> fs.setXattr(file.inode, Acl.ACCESS, acl, XattrMode.SET));
    List<Name> names = file.call(fs -> fs.listXattrs(file.inode));
    Attributes predicted = file.call(fs -> fs.getAttributes(file.inode));

    assertThat(file.sim.first.roundTrips()).isEqualTo(before);
    assertThat(names).containsExactlyInAnyOrder(tag, Acl.ACCESS);
    assertThat(predicted.mode()).isEqualTo(0100670);
    for (SimMount mount : List.of(file.sim.first, file.sim.second)) {
      assertThat(file.sim.call(mount, fs -> fs.getXattr(file.inode, tag)).orThrow())
          .containsExactly(1);
      assertThat(file.sim.call(mount, fs -> fs.getXattr(file.inode, Acl.ACCESS)).orThrow())
          .isEqualTo(acl);
    }
    assertThat(file.sim.cluster.mrc.describe(file.inode).attributes()).isEqualTo(predicted);
  }

  @Test
  void randomChangesOfAttributesAreSeenByAllMounts() {
    SeededSimulationRunner.each(
        200,
        seed -> {
          Random random = new Random(seed * 0x9E3779B97F4A7C15L);
          NewFile file = newFile(seed, true);
          Set<Name> model = new HashSet<>();
          for (int step = 0; step < 15; step++) {
            xattrStep(file, random, model);
          }
        });
  }

  private static void xattrStep(NewFile file, Random random, Set<Name> model) {
    ScriptedClusterSim sim = file.sim;
    SimMount mount = random.nextInt(6) == 0 ? sim.second : sim.first;
    sim.call(mount, fs -> fs.lookup(ROOT, file.name)).orThrow();
    Name name = Name.of("user." + random.nextInt(4));
    switch (random.nextInt(12)) {
      case 0 -> killMount(sim);
      case 1 ->
          assertThat(
                  sim.call(mount, fs -> fs.removeXattr(file.inode, name)) instanceof Result.Ok<?>)
              .isEqualTo(model.remove(name));
      case 2, 3 ->
          assertThat(sim.call(mount, fs -> fs.getXattr(file.inode, name)) instanceof Result.Ok<?>)
              .isEqualTo(model.contains(name));
      case 4, 5, 6 ->
          assertThat(sim.call(mount, fs -> fs.listXattrs(file.inode)).orThrow())
              .containsExactlyInAnyOrderElementsOf(model);
      default -> {
        XattrMode mode = List.of(XattrMode.values()).get(random.nextInt(3));
        boolean succeeds =
            mode == XattrMode.SET || model.contains(name) == (mode == XattrMode.REPLACE);
        assertThat(
                sim.call(mount, fs -> fs.setXattr(file.inode, name, new byte[1], mode))
                    instanceof Result.Ok<?>)
            .isEqualTo(succeeds);
        if (succeeds) {
          model.add(name);
        }
      }
    }
  }

  @Test
  void aSyncedWriteAtTheEndTakesOneRoundTrip() throws IOException {
    for (WriteMode mode : new WriteMode[] {WriteMode.BACK, WriteMode.BEFORE_SYNC}) {
      NewFile log = newFile(1, false);

      long trips =
          usualRoundTrips(
              log,
              () -> {
                log.write(log.expected.length, 512, mode);
                log.call(fs -> fs.fsync(log.handle));
              });

      assertThat(trips).as("%s", mode).isEqualTo(1);
    }
  }

  @Test
  void aTransactionWithARollbackJournalTakesThreeRoundTrips() throws IOException {
    NewFile database = newFile(1, true);
    database.write(0, 3 * PAGE);

    long trips =
        usualRoundTrips(
            database,
            () -> {
              database.check(0, 4 * PAGE);
              NewFile journal = new NewFile(database.sim, "journal");
              journal.write(0, 512);
              journal.write(512, 1024);
              journal.sync();
              journal.call(fs -> fs.fsyncDirectory(ROOT));
              journal.write(0, 12);
              journal.sync();
              database.write(0, 512);
              database.write(2 * PAGE, 512);
              database.sync();
              journal.close();
              journal.call(fs -> fs.unlink(ROOT, Name.of("journal")));
            });

    assertThat(trips).isEqualTo(3);
  }

  @Test
  void aNewFileIsCreatedAndSyncedInOneRoundTrip() throws IOException {
    NewFile other = newFile(1, true);

    long trips =
        usualRoundTrips(
            other,
            () -> {
              NewFile file = new NewFile(other.sim, "new");
              file.write(0, 100);
              file.call(fs -> fs.fsync(file.handle));
              file.close();
              file.call(fs -> fs.unlink(ROOT, file.name));
            });

    assertThat(trips).isEqualTo(1);
  }

  @ParameterizedTest
  @CsvSource({"false", "true"})
  void aCreateOvertakesItsDataWithoutASizeAndWithoutLaterChanges(boolean isRenamed)
      throws IOException {
    NewFile file = newFileAfterSyncedOnes(1);
    ScriptedClusterSim sim = file.sim;
    Name name = isRenamed ? Name.of("renamed") : file.name;
    file.write(0, 100);
    if (isRenamed) {
      var unused = sim.call(sim.first, fs -> fs.lookup(ROOT, name));
      file.call(fs -> fs.rename(ROOT, file.name, ROOT, name, RenameMode.REPLACE));
    }
    for (int osd = 0; osd < ClusterSimScenario.OSDS; osd++) {
      sim.cluster.crashOsd(osd, SimOsd::losePower, sim.in(5));
    }

    var fsync = sim.start(sim.first, fs -> fs.fsync(file.handle));
    sim.pass(1);
    assertThat(fsync).isNotDone();
    sim.first.losePower(1, () -> {});
    sim.pass(120);

    Result<Long> size =
        sim.call(sim.second, fs -> fs.lookup(ROOT, name)).map(Attributes::sizeBytes);
    if (isRenamed) {
      assertThat(size).isInstanceOf(Result.Failed.class);
    } else {
      assertThat(size.orThrow()).isZero();
    }
  }

  @Test
  void aSyncedAndClosedNewFileSoonNeedsNoOsdToBeOpened() throws IOException {
    NewFile file = newFileAfterSyncedOnes(1);
    ScriptedClusterSim sim = file.sim;
    file.write(0, 100);
    file.sync();
    assertThat(sim.cluster.mrc.describe(file.inode).attributes().sizeBytes()).isZero();

    file.close();
    sim.pass(1);
    sim.first.losePower(1, () -> {});
    for (int osd = 0; osd < ClusterSimScenario.OSDS; osd++) {
      sim.cluster.crashOsd(osd, SimOsd::losePower, Long.MAX_VALUE);
    }
    sim.pass(120);

    assertThat(
            sim.call(sim.second, fs -> fs.open(file.inode, false))
                .orThrow()
                .attributes()
                .sizeBytes())
        .isEqualTo(100);
  }

  @Test
  void theFirstFsyncOfANewFileSurvivesAFaultAndThenABlackout() {
    SeededSimulationRunner.each(
        500,
        seed -> {
          Random random = new Random(seed * 0x9E3779B97F4A7C15L);
          NewFile file = newFileAfterSyncedOnes(seed);
          ScriptedClusterSim sim = file.sim;
          file.write(0, random.nextInt(1, PAGE));
          FileTime written = file.call(fs -> fs.getAttributes(file.inode)).mtime();
          if (random.nextBoolean()) {
            sim.cluster.setNetwork(SimNetworkLink.Profile.LOSSY);
          }

          var fsync = sim.start(sim.first, fs -> fs.fsync(file.handle));
          CompletableFuture<Boolean> moment = new CompletableFuture<>();
          sim.cluster.events.after(
              Duration.ofNanos(random.nextLong(1L << random.nextInt(18, 26))),
              () -> moment.complete(true));
          sim.await(moment);
          switch (random.nextInt(6)) {
            case 0 -> sim.restartMrc();
            case 1 -> sim.cluster.osds.forEach(SimOsd::losePower);
            case 2 -> sim.first.kill(1);
            case 3 -> sim.first.pauseUntil(sim.in(5));
            case 4 -> sim.second.call(fs -> fs.lookup(ROOT, file.name), _ -> {});
            default -> {}
          }
          sim.await(fsync).orThrow();
          if (random.nextBoolean()) {
            file.close();
          }
          blackout(sim);

          file.checkFromOtherMount();
          assertThat(sim.cluster.mrc.describe(file.inode).attributes().mtime()).isEqualTo(written);
          assertThat(sim.cluster.mrc.describe(file.inode).gaplessBytes())
              .isEqualTo(file.expected.length);
        });
  }

  @Test
  void aDuplicateBatchInTheSameCommitStartsNoSizeRecovery() throws IOException {
    NewFile file = newFileAfterSyncedOnes(1);
    ClusterSim cluster = file.sim.cluster;
    AtomicInteger duplicates = new AtomicInteger();
    cluster.osds.forEach(osd -> osd.dropCommands(ReplicaCommand.GetSyncedEnd.class::isInstance));
    cluster.mrc.rewriteRequests(
        request -> {
          if (request instanceof VolumeCommand.Once(var _, VolumeCommand.HandOver batch)
              && batch.changes().getLast() instanceof BufferedMetadataChange.SetSizeMark) {
            // The duplicate and the batch both queue behind this commit.
            cluster.mrc.ask(new VolumeCommand.Reserve(SimActorRefs.to(_ -> {})));
            cluster.mrc.ask(withProcessedNumbers(batch));
            duplicates.incrementAndGet();
          }
          return request;
        });

    file.write(0, 100);
    file.sync();
    file.sim.pass(1);

    assertThat(duplicates).hasPositiveValue();
    assertThat(cluster.osds).allMatch(osd -> osd.droppedCommands() == 0);
  }

  @ParameterizedTest
  @CsvSource({"false", "true"})
  void aSizeIsRecoveredAlthoughAReadFailedAfterTheMarksCommit(boolean isOfMark) throws IOException {
    NewFile file = newFileAfterSyncedOnes(1);
    ScriptedClusterSim sim = file.sim;
    SimMrc mrc = sim.cluster.mrc;
    file.write(0, 100);
    var fsync = sim.start(sim.first, fs -> fs.fsync(file.handle));
    sim.cluster.events.runUntil(() -> mrc.exists(file.inode), Duration.ofMinutes(1));
    if (isOfMark) {
      mrc.records().corruptSizeMark(file.inode);
    } else {
      mrc.records().corrupt(SimMrc.PARTITION, file.inode);
    }
    assertThat(mrc.records().isCorruptionPending()).isTrue();

    sim.await(fsync).orThrow();
    sim.first.losePower(1, () -> {});
    sim.pass(120);

    assertThat(mrc.records().isCorruptionPending()).isFalse();
    file.checkFromOtherMount();
  }

  /** Returns a copy that the MRC acknowledges without applying any of its changes. */
  private static VolumeCommand.HandOver withProcessedNumbers(VolumeCommand.HandOver batch) {
    return new VolumeCommand.HandOver(
        batch.holder(),
        1,
        batch.changes(),
        List.of(),
        batch.session(),
        SimActorRefs.to(_ -> {}),
        Optional.empty(),
        Optional.empty(),
        0,
        List.of());
  }

  @Test
  void aCloseKeepsTheAttributesThatFollowedAnFsyncAndAChangeOfTime() throws IOException {
    NewFile file = newFileAfterSyncedOnes(1);
    file.write(0, 100);
    file.sync();
    Attributes set =
        file.call(
            fs -> fs.setAttributes(file.inode, AttributeChange.NONE.withMtime(new FileTime(1, 0))));

    file.sim.pass(1);
    file.close();
    file.sim.pass(1);

    assertThat(file.sim.cluster.mrc.describe(file.inode).attributes()).isEqualTo(set);
  }

  @Test
  void recoveryKeepsATimeThatWasSetAfterTheLastFsync() throws IOException {
    NewFile file = newFileAfterSyncedOnes(1);
    FileTime past = new FileTime(1_000, 0);
    file.write(0, 100);
    file.sync();
    file.call(fs -> fs.setAttributes(file.inode, AttributeChange.NONE.withMtime(past)));
    file.call(fs -> fs.fsyncDirectory(ROOT));

    blackout(file.sim);

    file.checkFromOtherMount();
    assertThat(file.sim.cluster.mrc.describe(file.inode).attributes().mtime()).isEqualTo(past);
  }

  @Test
  void aChangeDuringAnFsyncIsLeftToTheNextOne() throws IOException {
    NewFile file = newFileAfterSyncedOnes(1);
    ScriptedClusterSim sim = file.sim;
    Name other = Name.of("earlier0");
    file.write(0, 100);

    file.call(
        fs -> fs.fsync(file.handle).thenCombine(fs.unlink(ROOT, other), (synced, _) -> synced));
    assertThat(sim.cluster.mrc.describe(file.inode).attributes().sizeBytes())
        .as("no report was needed")
        .isZero();

    file.call(fs -> fs.fsync(file.handle));
    blackout(sim);
    assertThat(sim.call(sim.second, fs -> fs.lookup(ROOT, other)))
        .isInstanceOf(Result.Failed.class);
  }

  /** Creates a file whose buffered create is the only change that the MRC lacks. */
  private static NewFile newFileAfterSyncedOnes(long seed) throws IOException {
    NewFile earlier = newFile(seed, true);
    earlier.write(0, 1);
    earlier.sync();
    return new NewFile(earlier.sim, "new");
  }

  @Test
  void aNewFileIsReopenedWithoutARoundTrip() throws IOException {
    NewFile first = newFile(1, true);
    AtomicInteger names = new AtomicInteger();
    for (int i = 1; i <= 60; i++) { // caches the absence of the names
      Name name = Name.of("copy" + i);
      var unused = first.sim.call(first.sim.first, fs -> fs.lookup(ROOT, name));
    }

    long trips =
        usualRoundTrips(
            first,
            () -> {
              NewFile file =
                  new NewFile(first.sim, "copy" + names.incrementAndGet(), names.get() % 2 == 0);
              file.write(0, 100);
              file.reopen(true);
              file.reopen(false);
              file.close();
            });

    assertThat(trips).isZero();
  }

  @Test
  void aReopenedFileOutlivesItsNameUntilItsLastClose() throws IOException {
    NewFile file = newFile(1, true);
    ScriptedClusterSim sim = file.sim;
    file.write(0, 100);
    file.reopen(true);
    long last = file.openAgain();
    sim.call(sim.second, fs -> fs.unlink(ROOT, file.name)).orThrow();

    file.close();
    sim.pass(60);
    file.handle = last;
    file.check(0, 100);
    assertThat(sim.call(sim.second, fs -> fs.getAttributes(file.inode)))
        .isInstanceOf(Result.Ok.class);

    file.close();
    sim.pass(60);
    assertThat(sim.call(sim.second, fs -> fs.getAttributes(file.inode)))
        .isInstanceOf(Result.Failed.class);
  }

  @Test
  void aBatchCarriesTheCloseOfTheFileThatItRemoves() throws IOException {
    NewFile earlier = newFile(1, true);
    ScriptedClusterSim sim = earlier.sim;
    sim.pass(60); // ends the MRC's grace period
    sim.cluster.setNetwork(SimNetworkLink.Profile.IN_ORDER);
    IntStream.range(0, 12).forEach(i -> new NewFile(sim, "burst" + i).close());
    NewFile file = new NewFile(sim, "journal");
    file.sync();
    file.close();
    file.call(fs -> fs.unlink(ROOT, file.name));

    file.call(fs -> fs.fsyncDirectory(ROOT));

    assertThatThrownBy(() -> sim.cluster.mrc.describe(file.inode)).hasMessageContaining("ENOENT");
  }

  @Test
  void onlyATruncateOfDataThatWasSentNeedsTheMrc() throws IOException {
    NewFile file = newFile(1, false);
    file.write(0, 300);
    assertThat(file.truncate(200)).isTrue();
    file.sync();
    assertThat(file.truncate(200)).isTrue();

    assertThat(file.truncate(100)).isFalse();

    file.write(100, 100);
    assertThat(file.truncate(100)).isTrue();
    assertThat(file.truncate(PAGE)).isTrue();
    file.checkFromOtherMount();
  }

  @Test
  void anExtensionLeavesEarlierWritesInTheGaplessLength() throws IOException {
    NewFile file = newFile(1, false);
    file.write(0, 300);

    file.truncate(PAGE);
    file.sync();

    assertThat(file.sim.cluster.mrc.describe(file.inode).gaplessBytes()).isEqualTo(300);
  }

  @Test
  void anExtensionDoesNotExposeTheUnreportedWriteOfADeadClient() throws IOException {
    NewFile file = newFile(1, false);
    ScriptedClusterSim sim = file.sim;
    SimMount dying = sim.cluster.mounts.getLast();
    long other = sim.call(dying, fs -> fs.open(file.inode, false)).orThrow().handle();
    sim.call(dying, fs -> fs.write(other, 50, MemorySegment.ofArray(new byte[] {9}), false))
        .orThrow();
    dying.losePower(1, () -> {});
    sim.pass(600);
    for (int i = 0; i < 3; i++) { // the mount becomes the exclusive writer again
      file.write(0, 1);
      sim.pass(1);
    }

    assertThat(file.truncate(1)).isFalse();
    assertThat(file.truncate(100)).isTrue();

    file.check(0, 100);
  }

  @Test
  void randomCallsAndCrashesKeepTheContentExact() {
    AtomicInteger localCuts = new AtomicInteger();

    SeededSimulationRunner.each(
        1_000,
        seed -> {
          Random random = new Random(seed * 0x9E3779B97F4A7C15L);
          NewFile file = newFile(seed, random.nextBoolean());
          for (int steps = random.nextInt(1, 50); steps > 0; steps--) {
            step(file, random, localCuts);
          }
          end(file, random);
          file.checkFromOtherMount();
        });

    assertThat(localCuts).hasPositiveValue();
  }

  private static void step(NewFile file, Random random, AtomicInteger localCuts) {
    int size = file.expected.length;
    int offset = random.nextBoolean() ? size : random.nextInt(size + PAGE);
    int length = random.nextInt(1, PAGE);
    int what = random.nextInt(85);
    if (what >= 60) {
      appendStep(file, random, length);
    } else if (what < 20) {
      file.write(offset, length);
    } else if (what < 35) {
      int newSize = random.nextBoolean() ? offset : Math.max(0, size - length / 2);
      localCuts.addAndGet(file.truncate(newSize) && newSize < size ? 1 : 0);
    } else if (what < 40) {
      file.reopen(random.nextBoolean());
    } else if (what < 50) {
      file.check(random.nextBoolean() ? 0 : offset, 8 * length);
    } else if (what < 54) {
      file.write(offset, length, random.nextBoolean() ? WriteMode.THROUGH : WriteMode.BEFORE_SYNC);
    } else if (what < 57) {
      file.sync();
    } else if (what == 57) {
      file.sim.pass(1);
    } else if (what == 58) {
      file.writeFromOtherMount(offset, length);
    } else {
      killMount(file.sim);
    }
  }

  private static void appendStep(NewFile file, Random random, int length) {
    WriteMode mode =
        random.nextBoolean() ? WriteMode.BACK : List.of(WriteMode.values()).get(random.nextInt(3));
    switch (random.nextInt(12)) {
      case 0 -> file.appendFromOtherMount(length);
      case 1 -> {
        var reply = file.appendWithoutReply(length, mode);
        file.sim.pass(random.nextInt(2));
        killMount(file.sim);
        assertThat(file.sim.await(reply).orThrow()).isEqualTo(file.expected.length - length);
      }
      default -> file.append(length, mode);
    }
  }

  private static void end(NewFile file, Random random) {
    switch (random.nextInt(4)) {
      case 0 -> killMount(file.sim);
      case 1 -> {
        file.close();
        killMount(file.sim);
      }
      case 2 -> {
        file.sync();
        blackout(file.sim);
      }
      default -> {}
    }
  }

  private static void killMount(ScriptedClusterSim sim) {
    sim.first.kill(1);
    sim.pass(10);
  }

  private static void blackout(ScriptedClusterSim sim) {
    sim.first.losePower(1, () -> {});
    sim.cluster.osds.forEach(SimOsd::losePower);
    sim.restartMrc();
    sim.pass(120);
  }
}
