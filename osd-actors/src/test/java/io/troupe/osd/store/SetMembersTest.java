package io.troupe.osd.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.replica.ByteRange;
import io.troupe.lsm.Durability;
import io.troupe.lsm.replicated.MemberId;
import io.troupe.osd.set.CopiedDisk;
import io.troupe.osd.set.Copies;
import io.troupe.osd.set.CopyId;
import io.troupe.osd.set.CopyState;
import io.troupe.osd.set.Refill;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.LoggerFactory;

/** Who of a set may get a vote, and who may go, while one after the other has faults. */
final class SetMembersTest {
  private static final int BLOCK = 4096;
  private static final int OBJECT = 8 * BLOCK;
  private static final int A = 0;
  private static final int E = 1;
  private static final int D = 2;
  private static final FileId FILE = new FileId(new VolumeId(new UUID(7, 7)), 2);

  private final SimBlockDisk[] disks = {
    new SimBlockDisk(1), new SimBlockDisk(2), new SimBlockDisk(3)
  };

  private final long[] incarnations = {0, 1, 2};

  /** All but the master. */
  private final Map<Integer, Copies.Member> members = new TreeMap<>();

  private final SimRecords records = new SimRecords();
  private final Links links = new Links();
  private CopiedDisk disk;
  private ObjectStore store;
  private Refill refill;

  /** The master's time ends when it has given so much to others. */
  private long stopsAt = Long.MAX_VALUE;

  SetMembersTest() throws IOException {
    put(E, true, true, true, false);
    serve();
  }

  private static NodeId node(int i) {
    return new NodeId(new UUID(0, i + 1));
  }

  private void put(int i, boolean votes, boolean there, boolean wanted, boolean gone) {
    members.put(i, new Copies.Member(node(i), votes, there, wanted, gone));
  }

  /** A is master. */
  private void serve() throws IOException {
    Map<String, byte[]> all = records.notes();
    disk =
        new CopiedDisk(
            disks[A],
            links,
            new CopiedDisk.Notes() {
              @Override
              public Optional<byte[]> read(String note) {
                return Optional.ofNullable(all.get(note));
              }

              @Override
              public List<String> all(String prefix) {
                return all.keySet().stream().filter(n -> n.startsWith(prefix)).toList();
              }

              @Override
              public void write(String note, Optional<byte[]> bytes) {
                bytes.ifPresentOrElse(b -> all.put(note, b), () -> all.remove(note));
              }
            },
            Duration.ZERO,
            () -> true,
            why -> {});
    store =
        new ObjectStore(
            OsdId.ofSet(1),
            records,
            List.of(),
            disk,
            new ObjectStore.Sizes(32L * BLOCK, 0, 16 << 10, 0, 0, 16),
            () -> Instant.ofEpochSecond(1_000_000),
            Runnable::run,
            Runnable::run);
    refill = new Refill(node(A), disk, store.blocks(), () -> links.written < stopsAt, 4);
  }

  private static byte[] content(int object) {
    byte[] bytes = new byte[OBJECT];
    new Random(object + 5).nextBytes(bytes);
    return bytes;
  }

  private void write(int objects) throws Exception {
    FileObjects file = store.open(FILE);
    for (int o = 0; o < objects; o++) {
      file.write(o, 0, MemorySegment.ofArray(content(o)));
    }
    assertThat(file.sync(Durability.SYNC).toCompletableFuture()).isCompleted();
    file.committed();
    file.leave();
  }

  private byte[] read(int object) throws StoreFailure {
    return store
        .open(FILE)
        .content()
        .locate(object, 0, OBJECT)
        .read(MemorySegment.ofArray(new byte[OBJECT + BLOCK]))
        .toArray(ValueLayout.JAVA_BYTE);
  }

  private void steps(int n) throws IOException {
    for (int i = 0; i < n; i++) {
      boolean ignored = refill.step();
    }
  }

  /** Of the last segment, where the first object is. */
  private void spoilOwnCopy() throws IOException {
    BlockFile own = disks[A].open(Collections.max(disks[A].list()));
    own.write(0, ByteBuffer.wrap(new byte[BLOCK]));
  }

  @Test
  void waitsForWhoIsToGoAndMayHaveTheLastGoodCopy() throws Exception {
    write(2);
    steps(3);
    spoilOwnCopy();
    put(D, false, true, true, false);
    put(E, true, false, false, false); // it is being started anew

    steps(2);
    assertThat(refill.isComplete(node(D))).isFalse();

    put(E, true, true, false, false);
    steps(2);
    assertThat(refill.isComplete(node(D))).isTrue();
    members.remove(E);
    assertThat(read(0)).isEqualTo(content(0));
  }

  @Test
  void asksWhoWasGivenUpAndIsBackForWhatWasLeftOut() throws Exception {
    write(2);
    steps(3);
    spoilOwnCopy();
    put(D, false, true, true, false);
    put(E, true, false, false, true);

    steps(2);
    assertThat(refill.isComplete(node(D))).as("somebody has to take its place").isTrue();

    put(E, true, true, false, false);
    assertThat(refill.isComplete(node(D))).as("E must not go now").isFalse();
    steps(2);
    assertThat(refill.isComplete(node(D))).isTrue();
    members.remove(E);
    assertThat(read(0)).isEqualTo(content(0));
  }

  @Test
  void asksWhoWasGivenUpAndIsBackBeforeTheFillEnds() throws Exception {
    int objects = 30;
    write(objects);
    serve();
    steps(3);
    disks[A].open(Collections.min(disks[A].list())).write(0, ByteBuffer.wrap(new byte[BLOCK]));
    put(D, false, true, true, false);
    put(E, true, false, false, true);
    links.written = 0;
    stopsAt = 20L * OBJECT;
    assertThat(refill.step()).isFalse();
    assertThat(links.written).as("it has passed the first object").isPositive();

    put(E, true, true, false, false);
    stopsAt = Long.MAX_VALUE;
    steps(4);
    assertThat(refill.isComplete(node(D))).isTrue();
    members.remove(E);

    for (int o = 0; o < objects; o++) {
      assertThat(read(o)).isEqualTo(content(o));
    }
  }

  @Test
  void theNextMasterLooksForWhatWasLeftOutToo() throws Exception {
    write(2);
    steps(3);
    spoilOwnCopy();
    serve();
    put(D, false, true, true, false);
    put(E, true, false, false, true);
    steps(20);
    assertThat(refill.isComplete(node(D))).isTrue();

    serve();
    put(E, true, true, false, false);
    steps(1);
    assertThat(refill.isComplete(node(D))).isTrue();
    members.remove(E);

    assertThat(read(0)).isEqualTo(content(0));
  }

  @Test
  void whoJoinsAgainHasNothingUntilItWasAsked() throws Exception {
    MemberId before = new MemberId("before");
    MemberId after = new MemberId("after");
    put(D, true, true, true, false);
    write(2);
    assertThat(refill.share(node(D), before)).isLessThan(100);
    steps(3);
    assertThat(refill.share(node(D), before)).isEqualTo(100);

    members.remove(D); // which deletes its copy
    disks[D] = new SimBlockDisk(9);
    steps(2);
    put(D, false, true, true, false);

    assertThat(refill.share(node(D), after)).isLessThan(100);
    steps(1);
    assertThat(refill.share(node(D), after)).isEqualTo(100);
    members.remove(E);
    spoilOwnCopy();
    assertThat(read(0)).isEqualTo(content(0));
  }

  @Test
  void copiesNothingTwiceSinceAQuestionWasNotAnswered() throws Exception {
    int objects = 30;
    write(objects);
    serve(); // all of that was written under a master before
    steps(3);
    put(D, false, true, true, false);
    links.written = 0;
    links.silentAfter = (long) objects * OBJECT;

    assertThat(refill.step()).isFalse();
    assertThat(refill.isComplete(node(D))).isFalse();
    steps(1);

    assertThat(refill.isComplete(node(D))).isTrue();
    assertThat(links.written).isEqualTo((long) objects * OBJECT);
  }

  @Test
  void copiesNothingTwiceSinceOneBlockIsWaitedFor() throws Exception {
    int objects = 30;
    write(objects);
    serve();
    steps(3);
    disks[A].open(Collections.min(disks[A].list())).write(0, ByteBuffer.wrap(new byte[BLOCK]));
    put(D, false, true, true, false);
    put(E, true, false, true, false); // it is being started anew
    links.written = 0;

    steps(3);
    assertThat(refill.isComplete(node(D))).isFalse();
    assertThat(links.written).isLessThanOrEqualTo((long) objects * OBJECT);

    put(E, true, true, true, false);
    steps(2);
    assertThat(refill.isComplete(node(D))).isTrue();
  }

  @Test
  void eachMemberIsAskedForAGoodCopyThoughTheirOrderChanges() throws Exception {
    put(D, true, true, true, false);
    write(2);
    steps(3);
    for (int good : List.of(D, E)) {
      spoilOwnCopy();
      int bad = D + E - good;
      disks[bad]
          .open(Collections.max(disks[bad].list()))
          .write(0, ByteBuffer.wrap(new byte[BLOCK]));
      links.changes = true;
      assertThat(read(0)).isEqualTo(content(0));
      links.changes = false;
      byte[] first = Arrays.copyOf(content(0), BLOCK);
      disks[bad].open(Collections.max(disks[bad].list())).write(0, ByteBuffer.wrap(first));
    }
  }

  private static void scrub(Scrub scrub, Duration from, Duration to) {
    for (long now = from.toMillis(); now < to.toMillis(); ) {
      now += 1 + scrub.step(now, false, bytes -> {}).toMillis();
    }
  }

  @Test
  void aCheckTellsOfCopiesThatItCouldNotCompare() throws Exception {
    write(2);
    steps(3);
    assertThat(new FileCheck(store, FILE).from(0).notCompared()).isZero();

    put(E, true, false, true, false);

    assertThat(new FileCheck(store, FILE).from(0).notCompared()).isEqualTo(2);
  }

  @Test
  void whatACopyMayHaveThatIsAwayIsNoDamageUntilItIsBack() throws Exception {
    write(2);
    steps(3);
    Scrub scrub = new Scrub(store, disk, Duration.ofDays(1), 0);
    spoilOwnCopy();
    put(E, true, false, true, false); // it is being started anew

    scrub(scrub, Duration.ZERO, Duration.ofHours(20));
    assertThat(scrub.damaged()).isZero();
    assertThatThrownBy(() -> new FileCheck(store, FILE).from(0))
        .isInstanceOfSatisfying(
            StoreFailure.class, e -> assertThat(e.errno()).isEqualTo(Errno.EBUSY));

    put(E, true, true, true, false);
    BlockFile other = disks[E].open(Collections.max(disks[E].list()));
    ByteBuffer good = ByteBuffer.allocate(BLOCK);
    other.read(0, good);
    other.write(0, ByteBuffer.wrap(new byte[BLOCK]));
    scrub(scrub, Duration.ofHours(20), Duration.ofHours(21));
    assertThat(scrub.damaged()).as("both are bad").isEqualTo(1);

    other.write(0, good.flip());
    scrub(scrub, Duration.ofHours(21), Duration.ofHours(23));
    assertThat(scrub.damaged()).isZero();
    members.remove(E);
    assertThat(read(0)).isEqualTo(content(0));
  }

  @Test
  void theNextMasterGoesOnWithAFillWhereTheOneBeforeWas() throws Exception {
    int objects = 30;
    write(objects);
    serve();
    steps(3);
    put(D, false, true, true, false);
    links.written = 0;
    stopsAt = 20L * OBJECT;

    assertThat(refill.step()).isFalse();
    long first = links.written;
    assertThat(first).isBetween(1L, (objects - 1L) * OBJECT);
    stopsAt = Long.MAX_VALUE;
    write(1); // again: the next master gives that to both
    serve();
    links.written = 0;
    steps(2);

    assertThat(refill.isComplete(node(D))).isTrue();
    assertThat(links.written).isEqualTo((objects + 2L) * OBJECT - first);
    members.remove(E);
    spoilOwnCopies();
    for (int o = 0; o < objects; o++) {
      assertThat(read(o)).isEqualTo(content(o));
    }
  }

  private void start(int member, SimBlockDisk with) {
    disks[member] = with;
    incarnations[member] += disks.length;
  }

  private void assertHasAll(int member, int objects) throws Exception {
    assertThat(refill.isComplete(node(member))).isTrue();
    disks[A] = disks[member];
    members.clear();
    serve();
    for (int o = 0; o < objects; o++) {
      assertThat(read(o)).isEqualTo(content(o));
    }
  }

  @Test
  void aPlainRestartCopiesWhatCameSinceTheLastMarkAndNoMore() throws Exception {
    write(10);
    steps(30);
    write(1);
    links.written = 0;

    start(E, disks[E].afterKill());
    steps(2);

    assertThat(links.written).isEqualTo(OBJECT);
    assertHasAll(E, 10);
  }

  @Test
  void whoIsBackCountsOnlyWhenItWasAsked() throws Exception {
    write(2);
    steps(15);
    SimBlockDisk backup = disks[E].backup();
    write(3);
    steps(15);
    put(E, true, false, true, false);
    steps(1);

    start(E, backup);
    put(E, true, true, true, false);
    assertThat(refill.isComplete(node(E))).isFalse();

    links.written = 0;
    steps(1);
    assertThat(links.written).isEqualTo(3L * OBJECT);
    assertHasAll(E, 3);
  }

  @Test
  void aMasterWithAnOlderStateFillsItself() throws Exception {
    write(2);
    steps(15);
    SimBlockDisk backup = disks[A].backup();
    write(3);
    steps(15);

    start(A, backup);
    serve();
    steps(2);

    assertHasAll(A, 3);
  }

  @Test
  void aStateThatIsRestoredBehindTheQuestionGetsNoMark() throws Exception {
    steps(15);
    SimBlockDisk backup = disks[E].backup();
    write(3);
    links.beforeMark = () -> start(E, backup);
    steps(15);
    links.beforeMark = () -> {};

    serve();
    steps(2);

    assertHasAll(E, 3);
  }

  @Test
  void aFillGoesOnAfterARestartAndBeginsAnewWithAnOlderState() throws Exception {
    int objects = 30;
    for (int how = 0; how < 3; how++) {
      SetMembersTest set = new SetMembersTest();
      set.write(objects);
      set.serve();
      set.steps(3);
      set.put(D, false, true, true, false);
      set.links.written = 0;
      set.stopsAt = 10L * OBJECT;
      set.steps(1);
      SimBlockDisk backup = set.disks[D].backup();
      set.stopsAt = 20L * OBJECT;
      set.steps(1);

      set.start(D, how == 0 ? set.disks[D].afterKill() : backup);
      set.stopsAt = Long.MAX_VALUE;
      if (how == 2) {
        set.serve();
      }
      set.steps(2);

      assertThat(set.links.written > (long) objects * OBJECT).isEqualTo(how > 0);
      set.assertHasAll(D, objects);
    }
  }

  @Test
  void theOriginalLacksWhatItsCopyWasGivenMeanwhile() throws Exception {
    write(2);
    steps(15);
    SimBlockDisk copy = disks[E].backup();
    write(2);
    steps(15);
    SimBlockDisk original = disks[E];
    start(E, copy);
    write(3);
    steps(15);

    start(E, original);
    steps(2);

    assertHasAll(E, 3);
  }

  @Test
  void aMemberOfAnEarlierVersionIsGivenNothingWhenItIsUpgraded() throws Exception {
    links.areEarlier = true;
    write(3);
    steps(30);
    SimBlockDisk backup = disks[E].backup();
    links.written = 0;

    links.areEarlier = false;
    start(E, disks[E].afterKill());
    serve();
    steps(2);
    assertThat(links.written).isZero();

    write(4);
    steps(30);
    start(E, backup);
    serve();
    steps(2);
    assertHasAll(E, 4);
  }

  /** An object of one block, and with a sync of its own. */
  private void writeBlock(int object) throws Exception {
    FileObjects file = store.open(FILE);
    file.write(object, 0, MemorySegment.ofArray(content(object)).asSlice(0, BLOCK));
    assertThat(file.sync(Durability.SYNC).toCompletableFuture()).isCompleted();
    file.committed();
    file.leave();
  }

  /** D misses the even ones of twelve blocks, E the odd ones. */
  private void writeToOneAtATime() throws Exception {
    put(D, true, true, true, false);
    steps(2);
    for (int o = 0; o < 12; o++) {
      put(D, true, o % 2 == 1, true, false);
      put(E, true, o % 2 == 0, true, false);
      writeBlock(o);
    }
    put(E, true, false, true, false);
    put(D, true, false, true, false);
    steps(2);
    put(D, true, true, true, false);
  }

  private void spoilOwnBlock(int block) throws IOException {
    byte[] rotten = Arrays.copyOf(content(99), BLOCK);
    disks[A]
        .open(Collections.max(disks[A].list()))
        .write((long) block * BLOCK, ByteBuffer.wrap(rotten));
  }

  private void assertHasBlocks(int member, int objects) throws Exception {
    assertHasAll(member, 0);
    for (int o = 0; o < objects; o++) {
      assertThat(read(o)).startsWith(Arrays.copyOf(content(o), BLOCK));
    }
  }

  @Test
  void whatLiesBetweenTheBlocksThatAMemberLacksIsNotReplacedUnchecked() throws Exception {
    writeToOneAtATime();
    spoilOwnBlock(1);

    steps(2);

    assertHasBlocks(D, 12);
  }

  @Test
  void whoLacksManyRangesIsGivenWhatIsSyncedAndNotInTheIndexYet() throws Exception {
    FileObjects late = store.open(new FileId(FILE.volume(), 3));
    late.write(0, 0, MemorySegment.ofArray(content(50)));
    writeToOneAtATime();

    steps(2);

    assertThat(refill.isComplete(node(D))).isTrue();
    ByteBuffer there = ByteBuffer.allocate(OBJECT);
    disks[D].open(Collections.max(disks[D].list())).read(0, there);
    assertThat(there.array()).isEqualTo(content(50));
  }

  @Test
  void aNewcomerIsGivenNothingTwiceThoughTheIndexHasAnotherOrder() throws Exception {
    int objects = 32;
    for (int i = 0; i < objects; i++) {
      writeBlock(i / 2 + i % 2 * objects / 2);
    }
    steps(2);
    put(D, false, true, true, false);
    links.written = 0;

    for (int i = 1; i <= 5; i++) {
      stopsAt = i * 8L * BLOCK;
      steps(1);
    }

    assertThat(links.written).isEqualTo((long) objects * BLOCK);
    assertHasBlocks(D, objects);
  }

  @Test
  void aMemberThatIsPutBackToAnEarlierVersionKeepsWhatItHas() throws Exception {
    write(3);
    steps(30);
    links.written = 0;

    links.areEarlier = true;
    start(E, disks[E].afterKill());
    steps(2);
    assertThat(links.written).isZero();

    write(4);
    steps(3);
    assertThat(links.written).as("it is not begun anew").isEqualTo(4L * OBJECT);
    assertHasAll(E, 4);
  }

  @Test
  void saysOnceWhyAMemberTakesNoMark() throws Exception {
    write(2);
    steps(3);
    put(D, false, true, true, false);
    links.refusesMarks = true;
    Logger logger = (Logger) LoggerFactory.getLogger(Refill.class);
    ListAppender<ILoggingEvent> log = new ListAppender<>();
    log.start();
    Level before = logger.getLevel();
    logger.setLevel(Level.WARN);
    logger.addAppender(log);
    try {
      steps(3);
    } finally {
      logger.detachAppender(log);
      logger.setLevel(before);
    }

    assertThat(log.list)
        .filteredOn(e -> e.getThreadName().equals(Thread.currentThread().getName()))
        .filteredOn(e -> e.getLevel() == Level.WARN)
        .map(ILoggingEvent::getFormattedMessage)
        .singleElement()
        .asString()
        .contains("event=not-marked", "no room for a note");
  }

  /** To close memory that threads share stops all of them. */
  @Test
  void aWalkSharesItsMemoryWithNobody() throws Exception {
    write(1);
    Thread other = new Thread(() -> {});

    var unused =
        store
            .blocks()
            .visit(
                StoredBlocks.Walk.of(0, Long.MAX_VALUE, Optional.empty()),
                () -> true,
                (segment, offset, bytes) -> assertThat(bytes.isAccessibleBy(other)).isFalse());
  }

  private void spoilOwnCopies() throws IOException {
    for (int segment : disks[A].list()) {
      BlockFile own = disks[A].open(segment);
      own.write(0, ByteBuffer.wrap(new byte[(int) own.sizeBytes()]));
    }
  }

  /** Whichever write or sync it is: the next attempt must not take what is in memory for it. */
  @Test
  void aMasterThatFillsItselfHasAllOnItsDiskWhateverFailed() throws Exception {
    int objects = 6;
    for (int after = 0; after < 20; after++) {
      SetMembersTest set = new SetMembersTest();
      set.write(objects);
      set.steps(3);
      set.disks[A] = new SimBlockDisk(after);
      set.serve();
      assertThat(set.store.blocks().bytes()).isEqualTo((long) objects * OBJECT);
      set.disks[A].inject(SimBlockDisk.Fault.IO_ERROR, after);
      set.steps(5);
      assertThat(set.store.blocks().bytes()).isEqualTo((long) objects * OBJECT);
      assertThat(set.refill.isComplete(node(A))).isTrue();

      set.disks[A] = set.disks[A].afterPowerLoss();
      set.members.clear();
      set.serve();

      for (int o = 0; o < objects; o++) {
        assertThat(set.read(o)).as("object %d, fault %d", o, after).isEqualTo(content(o));
      }
    }
  }

  /** Whoever asks again gets an answer of the next master. */
  @Test
  void aFaultOfTheMastersDiskIsNoErrorOfTheFile() throws Exception {
    FileObjects file = store.open(FILE);
    disks[A].inject(SimBlockDisk.Fault.IO_ERROR, 0);

    assertThatThrownBy(() -> file.write(0, 0, MemorySegment.ofArray(new byte[BLOCK])))
        .isInstanceOfSatisfying(
            StoreFailure.class, e -> assertThat(e.errno()).isEqualTo(Errno.EBUSY));
  }

  /** Block 1 is data with the checksum of zeros, and block 2 is zeros. */
  private static byte[] contentWithChecksumOfZeros() {
    byte[] bytes = content(0);
    ChecksumCollisions.collideWithZeros(bytes, 1);
    Arrays.fill(bytes, 2 * BLOCK, 3 * BLOCK, (byte) 0);
    return bytes;
  }

  /** Writes object 0 to three members, and starts a new master on the same disk. */
  private void writeToAll(byte[] bytes, boolean byOldRelease) throws Exception {
    put(D, true, true, true, false);
    FileObjects file = store.open(FILE);
    file.write(0, 0, MemorySegment.ofArray(bytes));
    assertThat(file.sync(Durability.SYNC).toCompletableFuture()).isCompleted();
    file.committed();
    file.leave();
    if (byOldRelease) {
      records.dropZeroBlocks();
    }
    serve();
  }

  private byte[] firstObjectOn(int member) throws IOException {
    ByteBuffer bytes = ByteBuffer.allocate(OBJECT);
    disks[member].open(Collections.min(disks[member].list())).read(0, bytes);
    return bytes.array();
  }

  private void loseBlock(int member, int block) throws IOException {
    disks[member].open(Collections.min(disks[member].list())).punch((long) block * BLOCK, BLOCK);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aMasterThatLacksABlockWithTheChecksumOfZerosFetchesIt(boolean byOldRelease)
      throws Exception {
    byte[] bytes = contentWithChecksumOfZeros();
    writeToAll(bytes, byOldRelease);
    start(A, new SimBlockDisk(9));
    serve();

    steps(3);

    assertThat(refill.isComplete(node(A))).isTrue();
    for (int member : List.of(A, D, E)) {
      assertThat(firstObjectOn(member)).as("member %d", member).isEqualTo(bytes);
    }
    assertThat(read(0)).isEqualTo(bytes);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aCheckRestoresABlockWithTheChecksumOfZerosFromItsLastCopy(boolean byOldRelease)
      throws Exception {
    byte[] bytes = contentWithChecksumOfZeros();
    writeToAll(bytes, byOldRelease);
    steps(3);
    loseBlock(A, 1);
    loseBlock(E, 1);

    var unused = new FileCheck(store, FILE).from(0);

    for (int member : List.of(A, D, E)) {
      assertThat(firstObjectOn(member)).as("member %d", member).isEqualTo(bytes);
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aBlockWithTheChecksumOfZerosIsBusyWhileItsOnlyCopyIsAway(boolean byOldRelease)
      throws Exception {
    byte[] bytes = contentWithChecksumOfZeros();
    writeToAll(bytes, byOldRelease);
    loseBlock(A, 1);
    loseBlock(E, 1);
    put(D, true, false, true, false);

    steps(3);

    assertThat(refill.isComplete(node(A))).isFalse();
    assertThatThrownBy(() -> read(0))
        .isInstanceOfSatisfying(
            StoreFailure.class, e -> assertThat(e.errno()).isEqualTo(Errno.EBUSY));
    put(D, true, true, true, false);
    assertThat(read(0)).isEqualTo(bytes);
  }

  @Test
  void newZeroBlocksAreReadWithoutAnyOtherMember() throws Exception {
    writeToAll(new byte[OBJECT], false);
    put(D, true, false, true, false);
    put(E, true, false, true, false);

    assertThat(read(0)).containsOnly(0);
  }

  @Test
  void oldZeroBlocksAreReadFromACompleteCopyWhileAMemberIsAway() throws Exception {
    writeToAll(new byte[OBJECT], true);
    steps(3);
    put(D, true, false, true, false);

    assertThat(read(0)).containsOnly(0);
    assertThat(store.mended()).isZero();

    start(A, new SimBlockDisk(9));
    serve();
    steps(3);

    assertThat(refill.isComplete(node(A))).isTrue();
    assertThat(read(0)).containsOnly(0);
  }

  @Test
  void aCheckNeverOverwritesABlockThatMatchesItsChecksum() throws Exception {
    writeToAll(contentWithChecksumOfZeros(), false);
    steps(3);
    byte[] other = content(1);
    ChecksumCollisions.collideWithZeros(other, 1);
    disks[A]
        .open(Collections.min(disks[A].list()))
        .write(BLOCK, ByteBuffer.wrap(other, BLOCK, BLOCK));

    var unused = new FileCheck(store, FILE).from(0);

    assertThat(firstObjectOn(E)).isEqualTo(contentWithChecksumOfZeros());
  }

  @Test
  void readersAreNotReferredToBlocksWithTheChecksumOfZeros() throws Exception {
    writeToAll(contentWithChecksumOfZeros(), false);
    Content content = store.open(FILE).content();

    assertThat(content.locate(0, 0, BLOCK).places()).isPresent();
    assertThat(content.locate(0, 0, 2 * BLOCK).places()).isEmpty();
  }

  /** To the disks of the others. */
  private final class Links implements Copies {
    long written;

    /** Every other time they are told in another order. */
    boolean changes;

    private int order;

    /** The others are of a version that knows no marks. */
    boolean areEarlier;

    boolean refusesMarks;

    Runnable beforeMark = () -> {};

    /** The first question for a copy is not answered when so much was written. */
    long silentAfter = Long.MAX_VALUE;

    private interface Work {
      void on(BlockFile file) throws IOException;
    }

    @Override
    public List<Member> members() {
      List<Member> all = List.copyOf(members.values());
      order = changes ? order + 1 : 0;
      return order / 2 % 2 == 0 ? all : all.reversed();
    }

    @Override
    public int view() {
      return 1;
    }

    @Override
    public long freeBytes() {
      return 1L << 30;
    }

    private int of(NodeId node) throws IOException {
      int i = (int) node.uuid().getLeastSignificantBits() - 1;
      if (!members.containsKey(i) || !members.get(i).isThere()) {
        throw new IOException("no answer");
      }
      return i;
    }

    private CompletionStage<Long> at(NodeId node, int segment, Work work) {
      try {
        int i = of(node);
        boolean isThere = disks[i].list().contains(segment);
        work.on(isThere ? disks[i].open(segment) : disks[i].create(segment));
        return CompletableFuture.completedFuture(incarnations[i]);
      } catch (IOException e) {
        return CompletableFuture.failedFuture(e);
      }
    }

    @Override
    public CompletionStage<Long> write(NodeId node, int segment, long at, MemorySegment bytes) {
      written += bytes.byteSize();
      return at(node, segment, f -> f.write(at, bytes.asByteBuffer()));
    }

    @Override
    public CompletionStage<Long> sync(NodeId node, int segment) {
      return at(node, segment, BlockFile::force);
    }

    @Override
    public CompletionStage<Long> identity(NodeId node) {
      try {
        return CompletableFuture.completedFuture(CopyId.of(disks[of(node)]));
      } catch (IOException e) {
        return CompletableFuture.failedFuture(e);
      }
    }

    @Override
    public CompletionStage<Void> mark(NodeId node, CopyState seen, CopyState next) {
      try {
        beforeMark.run();
        if (refusesMarks) {
          throw new IOException("no room for a note");
        }
        CopyState.advance(disks[of(node)], incarnations[of(node)], seen, next);
        return CompletableFuture.completedFuture(null);
      } catch (IOException e) {
        return CompletableFuture.failedFuture(e);
      }
    }

    @Override
    public CompletionStage<Optional<CopyState>> state(NodeId node) {
      try {
        if (written >= silentAfter) {
          silentAfter = Long.MAX_VALUE;
          throw new IOException("no answer");
        }
        CopyState state = CopyState.of(disks[of(node)], incarnations[of(node)]);
        return CompletableFuture.completedFuture(Optional.of(state).filter(s -> !areEarlier));
      } catch (IOException e) {
        return CompletableFuture.failedFuture(e);
      }
    }

    @Override
    public CompletionStage<List<Integer>> segments(NodeId node, int from) {
      try {
        return CompletableFuture.completedFuture(
            disks[of(node)].list().stream().filter(s -> s >= from).toList());
      } catch (IOException e) {
        return CompletableFuture.failedFuture(e);
      }
    }

    @Override
    public CompletionStage<Void> read(NodeId node, int segment, long at, MemorySegment into) {
      return at(node, segment, f -> f.read(at, into.asByteBuffer())).thenAccept(ignored -> {});
    }

    @Override
    public void free(NodeId node, int segment, List<ByteRange> ranges) {
      var unused = at(node, segment, f -> f.punch(ranges));
    }

    @Override
    public void delete(NodeId node, int segment) {
      try {
        disks[of(node)].delete(segment);
      } catch (IOException e) {
        // It takes space.
      }
    }
  }
}
