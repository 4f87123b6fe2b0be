package io.troupe.osd.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.fs.ReplicaLocation;
import io.troupe.actors.fs.StripingPolicy;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.replica.ByteRange;
import io.troupe.actors.stream.Reference;
import io.troupe.actors.stream.Transfer;
import io.troupe.lsm.Durability;
import io.troupe.lsm.disk.NoSpaceException;
import io.troupe.lsm.replicated.MemberId;
import io.troupe.osd.set.CopiedDisk;
import io.troupe.osd.set.Copies;
import io.troupe.osd.set.CopyId;
import io.troupe.osd.set.CopyState;
import io.troupe.osd.set.Refill;
import io.troupe.testkit.Seeds;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.LongAdder;
import org.junit.jupiter.api.Test;

/**
 * Three OSDs keep the same content, on disks that lose what was not synced, over ways that lose
 * questions and answers. One at a time is away, has forgotten what it had in memory, rots, is full,
 * comes back with an older state, or is exchanged; any of the others may be master next. Whatever
 * was synced is there, and nothing else but what was written.
 */
class SetSimTest {
  private static final int SEEDS = 350;
  private static final int STEPS = 120;

  /** Three are members at a time, and a fourth while one takes the place of another. */
  private static final int NODES = 4;

  /** Fewer writes than may be on their way to a member. */
  private static final int MOST_LATE = 8;

  /** So few that what a member lacks is often taken for more. */
  private static final int MOST_RANGES = 2;

  /** In which a master notes once how far all are. */
  private static final int QUIET_STEPS = 15;

  private static final int OBJECT = 16 * 4096;
  private static final int OBJECTS = 3;
  private static final int FILES = 2;
  private static final int BLOCK = BlockMap.BLOCK_BYTES;
  private static final OsdId SET = OsdId.ofSet(1);
  private static final ReplicaLocation LOCATION =
      new ReplicaLocation(new StripingPolicy(OBJECT, 1), List.of(SET));

  private static final ExecutorService OTHERS =
      Executors.newCachedThreadPool(Thread.ofPlatform().daemon().factory());

  /** Reads that were answered by a member to which the master had sent the reader. */
  private static final LongAdder ANSWERED_ELSEWHERE = new LongAdder();

  @Test
  void whatWasSyncedSurvivesAnyOneMember() {
    Seeds.each(SEEDS, seed -> new Run(seed, Mutant.NONE).go());
    assertThat(ANSWERED_ELSEWHERE.sum()).isPositive();
  }

  @Test
  void twoReplicasWithAWitnessLoseNothingWhileTheyTakeTurns() {
    Seeds.each(SEEDS, seed -> new Run(seed, Mutant.NONE, true).go());

    assertThat(Seeds.anyFails(41, 300, seed -> new Run(seed, Mutant.ABSENT_IS_LOST).go())).isTrue();
  }

  @Test
  void missesARuleThatIsLeftOut() {
    for (Mutant m : Mutant.values()) {
      if (m != Mutant.NONE && m != Mutant.ABSENT_IS_LOST) {
        long first = m == Mutant.VOTES_TOO_EARLY ? 98 : 1; // saves a long search
        assertThat(Seeds.anyFails(first, 1_000, seed -> new Run(seed, m).go()))
            .as(m.name())
            .isTrue();
      }
    }
  }

  /** What does not hold in a run that has to fail. */
  private enum Mutant {
    NONE,
    /** One of two replicas is given up although it was not decommissioned. */
    ABSENT_IS_LOST,
    /** Members say that they have synced, and have not. */
    COPIES_NOT_SYNCED,
    /** A member that was started anew passes for the one before. */
    SAME_INCARNATION,
    /** What a member lacks is copied by nobody. */
    NOT_REFILLED,
    /** Who has the log counts as complete. */
    VOTES_TOO_EARLY,
    /** What changes on a disk is found by readers only. */
    NOT_SCRUBBED,
    /** Readers that are sent to a member take what that has. */
    TRUSTED,
    /** Who has the same name has what was noted of it. */
    NOT_MARKED,
    /** Who was started anew has all that it has confirmed since its last mark. */
    RESTART_NOT_DOUBTED,
    /** A member says that it has written what found no room. */
    FULL_TAKES_ALL
  }

  private static final class Run {
    private final Random random;
    private final Mutant mutant;
    private final SimBlockDisk[] disks = new SimBlockDisk[NODES];
    private final long[] incarnations = new long[NODES];
    private final List<Map<Integer, BlockFile>> open = new ArrayList<>();
    private SimRecords records = new SimRecords();
    private final List<Integer> voters = new ArrayList<>(List.of(0, 1, 2));

    /** Who is to be a member, and gets what the others have; or nobody. */
    private int learner = -1;

    /** Who is to go when that one has a vote, or nobody. */
    private int leaving = -1;

    /** How often each has become a member. */
    private final int[] joined = new int[NODES];

    private int away = -1;

    /** Who is away is given up where another one gets its place; it comes back all the same. */
    private boolean isGone;

    private boolean loses;

    /** Earlier states of the disks. */
    private final Map<Integer, SimBlockDisk> backups = new HashMap<>();

    /** Whose disk is full, or nobody. */
    private int full = -1;

    /** Somebody makes room when the master has waited or written so often. */
    private int fullFor;

    /** Somebody is given what he lacks, and others write meanwhile. */
    private boolean refilling;

    /** Whether who is asked may answer much later, and do nothing before. */
    private boolean mayBeLate;

    private final List<Runnable> late = new ArrayList<>();
    private int master;
    private CopiedDisk disk;
    private ObjectStore store;
    private Refill refill;
    private final FileObjects[] files = new FileObjects[FILES];

    /**
     * Where a reader was sent, who may come there late.
     *
     * @param content what was there when he was sent
     */
    private record Sent(List<Reference.Run> to, byte[] content) {}

    private static final int MOST_SENT = 8;
    private final List<Sent> sent = new ArrayList<>();

    /** Of readers: what they do changes nothing of what others do. */
    private final Random readers;

    /** What each block may hold, the newest last; the first is what was synced. */
    private final List<List<byte[]>> blocks = new ArrayList<>();

    /** Two replicas, either of which syncs alone while the other is away. */
    private final boolean hasWitness;

    Run(long seed, Mutant mutant) throws IOException, StoreFailure {
      this(seed, mutant, mutant == Mutant.ABSENT_IS_LOST);
    }

    Run(long seed, Mutant mutant, boolean hasWitness) throws IOException, StoreFailure {
      this.hasWitness = hasWitness;
      if (hasWitness) {
        voters.removeLast();
      }
      this.random = new Random(seed);
      this.readers = new Random(~seed);
      this.mutant = mutant;
      for (int i = 0; i < disks.length; i++) {
        disks[i] = new SimBlockDisk(random.nextLong());
        incarnations[i] = random.nextLong();
        open.add(new HashMap<>());
      }
      for (int b = 0; b < FILES * OBJECTS * OBJECT / BLOCK; b++) {
        blocks.add(new ArrayList<>(List.of(new byte[BLOCK])));
      }
      serve(0);
    }

    void go() throws Exception {
      for (int i = 0; i < STEPS; i++) {
        loses = random.nextInt(4) == 0;
        if (random.nextInt(4) == 0) {
          answerLate();
        }
        step(random.nextInt(111));
        if (readers.nextInt(3) == 0) {
          send(readers.nextInt(FILES));
        }
        if (!sent.isEmpty() && readers.nextInt(4) == 0) {
          follow(sent.remove(readers.nextInt(sent.size())));
        }
      }
      away = -1;
      loses = false;
      makeRoom();
      verify();
      for (int f = 0; f < FILES; f++) {
        sync(f);
      }
      answerLate();
      for (int i = 0; mutant != Mutant.NOT_REFILLED && !refill.step(); i++) {
        assertThat(i).isLessThan(5);
      }
      if (mutant != Mutant.NOT_REFILLED) {
        requireEqualCopies();
        requireNothingLeft();
        rot();
      }
      // Now each has everything: two may be lost.
      int last = voters.get(random.nextInt(voters.size()));
      for (int i = 0; i < NODES; i++) {
        if (i != last) {
          disks[i] = new SimBlockDisk(random.nextLong());
          open.get(i).clear();
        }
      }
      serve(last);
      verify();
    }

    /** Who counts as complete has all that the index refers to on its disk, before any scrub. */
    private void requireEqualCopies() throws IOException {
      Map<Integer, SimBlockDisk> durable = new HashMap<>();
      for (int i : voters) {
        if (refill.isComplete(node(i))) {
          durable.put(i, disks[i].backup());
        }
      }
      StoredBlocks.Target compare =
          (segment, offset, right) -> {
            for (Map.Entry<Integer, SimBlockDisk> copy : durable.entrySet()) {
              ByteBuffer is = ByteBuffer.allocate((int) right.byteSize());
              if (copy.getValue().list().contains(segment)) { // zeros need no segment
                copy.getValue().open(segment).read(offset, is);
              }
              if (is.clear().mismatch(right.asByteBuffer()) >= 0) {
                throw new AssertionError(copy.getKey() + " lacks blocks of segment " + segment);
              }
            }
          };
      StoredBlocks.Walk walk = StoredBlocks.Walk.of(0, Long.MAX_VALUE, Optional.empty());
      while (!walk.isDone()) {
        walk = store.blocks().visit(walk, () -> true, compare);
      }
    }

    /** Who was away is told again what to delete. */
    private void requireNothingLeft() throws IOException {
      refill = new Refill(node(master), disk, store.blocks(), () -> true, MOST_RANGES);
      for (int i = 0; !refill.step(); i++) {
        assertThat(i).isLessThan(5);
      }
      for (int i : voters) {
        assertThat(disks[master].list()).containsAll(disks[i].list());
      }
    }

    /** While all have everything no reader notices, and it is put right. */
    private void rot() throws IOException {
      loses = false;
      makeRoom();
      if (away >= 0 || (mutant != Mutant.NONE && mutant != Mutant.NOT_SCRUBBED)) {
        return;
      }
      for (int f = 0; f < FILES; f++) {
        sync(f);
      }
      if (!refill()) {
        return;
      }
      requireEqualCopies();
      damage(voters.get(random.nextInt(voters.size())));
      readAny(random.nextInt(FILES));
      if (mutant != Mutant.NOT_SCRUBBED) {
        refilling = true;
        scrub();
        refilling = false;
        // What members were just being given then is looked at the next time.
        answerLate();
        for (int i = 0; !refill.step(); i++) {
          assertThat(i).isLessThan(5);
        }
        scrub();
      }
    }

    /** Blocks of one disk change where nobody looks. */
    private void damage(int member) throws IOException {
      for (int segment : disks[member].list()) {
        BlockFile file = disks[member].open(segment);
        for (long at = 0; at < file.sizeBytes(); at += BLOCK) {
          if (random.nextInt(4) == 0) {
            file.write(at + 100, ByteBuffer.wrap(new byte[] {1, 2, 3}));
          }
        }
      }
    }

    /** All is read once. */
    private void scrub() throws IOException {
      disk.removeNote(ScrubNote.NAME);
      Scrub scrub = new Scrub(store, disk, Duration.ofDays(1), 0);
      long now = 0;
      while (disk.readNote(ScrubNote.NAME)
          .flatMap(ScrubNote::decode)
          .filter(n -> n.next().isEmpty())
          .isEmpty()) {
        now += 1 + scrub.step(now, false, bytes -> {}).toMillis();
        assertThat(now).isLessThan(Duration.ofDays(1).toMillis());
      }
      assertThat(scrub.damaged()).isZero();
    }

    private void step(int dice) throws Exception {
      int file = random.nextInt(FILES);
      if (dice < 45) {
        write(file);
      } else if (dice >= 108) {
        fillDisk(voters.get(random.nextInt(voters.size())));
      } else if (dice >= 104) {
        restore();
      } else if (dice >= 100) {
        backUp();
      } else if (dice < 65) {
        sync(file);
      } else if (dice < 69) {
        truncate(file);
      } else if (dice < 71) {
        findEnd(file);
      } else if (dice < 73) {
        readAny(file);
      } else if (dice < 78 && mutant != Mutant.NOT_REFILLED) {
        refill();
      } else if (dice < 84) {
        away = away >= 0 ? -1 : other();
        isGone = hasWitness ? mutant == Mutant.ABSENT_IS_LOST : random.nextInt(4) == 0;
      } else if (dice < 88) {
        restart(other());
      } else if (dice < 89) {
        forgetAll(other());
      } else if (dice < 90) {
        rot();
      } else if (dice < 96) {
        exchange();
      } else {
        failOver();
      }
    }

    /** Others write and sync while it runs. */
    private boolean refill() throws IOException {
      refilling = true;
      try {
        return refill.step();
      } finally {
        refilling = false;
      }
    }

    private void meanwhile() {
      if (!refilling || random.nextInt(3) > 0) {
        return;
      }
      refilling = false;
      try {
        int file = random.nextInt(FILES);
        write(file);
        sync(file);
      } catch (StoreFailure e) {
        throw new AssertionError(e);
      } finally {
        refilling = true;
      }
    }

    private void answerLate() {
      List<Runnable> all = List.copyOf(late);
      late.clear();
      all.forEach(Runnable::run);
    }

    private int other() {
      List<Integer> others = new ArrayList<>(voters);
      others.remove((Integer) master);
      return others.get(random.nextInt(others.size()));
    }

    /**
     * Somebody new comes, and gets a vote when he has everything; then another one goes, and takes
     * his copy along. That may come back the next time, with nothing.
     */
    private void exchange() throws IOException {
      if (learner < 0 && leaving < 0) {
        learner = (hasWitness ? 3 : 6) - voters.stream().mapToInt(i -> i).sum();
        joined[learner]++;
        loseDisk(learner);
        leaving = other();
      } else if (learner >= 0 && isReady(learner)) {
        voters.add(learner);
        learner = -1;
      } else if (learner < 0
          && leaving != master
          && (leaving != away || hasWitness)
          && voters.stream().allMatch(i -> i == leaving || isReady(i))) {
        voters.remove((Integer) leaving);
        loseDisk(leaving);
        leaving = -1;
      } else if (mutant != Mutant.NOT_REFILLED) {
        refill();
      }
    }

    private boolean isReady(int member) {
      MemberId as = new MemberId(member + "/" + joined[member]);
      return refill.share(node(member), as) == 100 || mutant == Mutant.VOTES_TOO_EARLY;
    }

    private void loseDisk(int member) {
      disks[member] = new SimBlockDisk(random.nextLong());
      open.get(member).clear();
      incarnations[member] = random.nextLong();
    }

    private void restart(int member) {
      boolean power = random.nextBoolean();
      disks[member] = power ? disks[member].afterPowerLoss() : disks[member].afterKill();
      open.get(member).clear();
      if (mutant != Mutant.SAME_INCARNATION) {
        incarnations[member] = random.nextLong();
      }
    }

    /** A disk is exchanged, while the others have everything. */
    private void forgetAll(int member) throws IOException {
      loses = false;
      if (away < 0 && mutant != Mutant.NOT_REFILLED && refill.step()) {
        loseDisk(member);
      }
    }

    private void backUp() throws IOException {
      for (int i = random.nextInt(QUIET_STEPS);
          i > 0 && !loses && mutant != Mutant.NOT_REFILLED;
          i--) {
        boolean ignored = refill.step();
      }
      int member = voters.get(random.nextInt(voters.size()));
      backups.put(member, disks[member].backup());
    }

    /** While the others have everything. A master that is restored may be the next one, too. */
    private void restore() throws IOException, StoreFailure {
      int member = voters.stream().filter(backups::containsKey).findFirst().orElse(-1);
      loses = false;
      makeRoom();
      if (away >= 0 || member < 0 || mutant == Mutant.NOT_REFILLED || !refill.step()) {
        return;
      }
      requireEqualCopies();
      loseDisk(member);
      disks[member] = Objects.requireNonNull(backups.remove(member));
      if (member == master) {
        records = records.afterKill(random);
        late.clear();
        serve(random.nextBoolean() ? member : other());
        verify();
      }
    }

    private void fillDisk(int member) {
      makeRoom();
      full = member;
      fullFor = 1 + random.nextInt(60);
      disks[member].full(true);
    }

    private void makeRoom() {
      if (full >= 0) {
        disks[full].full(false);
        full = -1;
      }
    }

    /** The master leaves, and a replica that may have missed its syncs takes over. */
    private void failOverToStaleReplica() throws IOException, StoreFailure {
      for (int f = 0; f < FILES; f++) {
        sync(f);
      }
      int next = other();
      away = master;
      restart(master);
      records = records.afterKill(random);
      late.clear();
      serve(next);
      for (int f = 0; f < FILES; f++) {
        readAny(f);
      }
      for (int i = random.nextInt(8); i > 0; i--) {
        exchange(); // must not remove the only replica of a block
      }
    }

    private void failOver() throws IOException, StoreFailure {
      if (hasWitness && (away >= 0 || random.nextBoolean())) {
        failOverToStaleReplica();
        return;
      }
      int before = master;
      int next = other();
      while (next == away) {
        next = other();
      }
      if (away < 0 && !hasWitness) {
        away = random.nextBoolean() ? before : -1;
      }
      restart(before);
      records = records.afterKill(random);
      late.clear();
      serve(next);
      loses = random.nextBoolean();
      for (int f = 0; f < FILES; f++) {
        readAny(f);
      }
      loses = false;
      verify();
    }

    private void serve(int next) throws IOException, StoreFailure {
      master = next;
      loses = false;
      records.hold(false);
      disk =
          new CopiedDisk(disks[next], new Links(), notes(), Duration.ZERO, this::waits, why -> {});
      store =
          new ObjectStore(
              SET,
              records,
              List.of(),
              disk,
              new ObjectStore.Sizes(32L * BLOCK, 0, 16 << 10, 0, 0, 16),
              () -> Instant.ofEpochSecond(1_000_000),
              Runnable::run,
              Runnable::run);
      refill = new Refill(node(next), disk, store.blocks(), () -> true, MOST_RANGES);
      for (int f = 0; f < FILES; f++) {
        files[f] = store.open(file(f));
      }
    }

    /** Asked while somebody waits for a majority, too: it is time for answers. */
    private boolean waits() {
      if (--fullFor == 0) {
        makeRoom();
      }
      if (!mayBeLate) {
        answerLate();
      }
      return true;
    }

    private static FileId file(int f) {
      return new FileId(new VolumeId(new UUID(7, 7)), f + 2);
    }

    private static NodeId node(int i) {
      return new NodeId(new UUID(0, i + 1));
    }

    private CopiedDisk.Notes notes() {
      Map<String, byte[]> all = records.notes();
      return new CopiedDisk.Notes() {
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
      };
    }

    // ---- files

    private void write(int f) throws StoreFailure {
      int object = random.nextInt(OBJECTS);
      boolean isLarge = random.nextBoolean(); // those go to the others at once
      int first = random.nextInt(isLarge ? 7 : OBJECT / BLOCK);
      int n = isLarge ? 9 : 1 + random.nextInt(Math.min(6, OBJECT / BLOCK - first));
      byte[] bytes = new byte[n * BLOCK];
      new SplittableRandom(random.nextLong()).nextBytes(bytes); // many times as fast
      addBlocksWithChecksumOfZeros(bytes);
      mayBeLate = random.nextInt(3) == 0;
      boolean mayBeRefused = full == master;
      try {
        if (random.nextInt(5) == 0) {
          Arrays.fill(bytes, (byte) 0);
          files[f].punch(object, first * BLOCK, bytes.length);
        } else {
          files[f].write(object, first * BLOCK, MemorySegment.ofArray(bytes));
        }
      } catch (StoreFailure e) {
        assertThat(mayBeRefused && e.errno() == Errno.ENOSPC).as(e.detail()).isTrue();
        return;
      } finally {
        mayBeLate = false;
      }
      for (int k = 0; k < n; k++) {
        block(f, object, first + k).add(Arrays.copyOfRange(bytes, k * BLOCK, (k + 1) * BLOCK));
      }
    }

    /** A member that lacks one of these passes the checksum all the same. */
    private void addBlocksWithChecksumOfZeros(byte[] bytes) {
      for (int b = 0; b < bytes.length / BLOCK; b++) {
        int dice = bytes[b * BLOCK] & 31;
        if (dice == 0) {
          Arrays.fill(bytes, b * BLOCK, (b + 1) * BLOCK, (byte) 0);
        } else if (dice < 3) {
          ChecksumCollisions.collideWithZeros(bytes, b);
        }
      }
    }

    private List<byte[]> block(int f, int object, int b) {
      return blocks.get((f * OBJECTS + object) * (OBJECT / BLOCK) + b);
    }

    private void sync(int f) {
      CompletableFuture<Void> done = files[f].sync(Durability.SYNC).toCompletableFuture();
      assertThat(done).isCompleted();
      files[f].committed();
      settle(f);
    }

    /** Only the newest counts from now on. */
    private void settle(int f) {
      for (int o = 0; o < OBJECTS; o++) {
        for (int b = 0; b < OBJECT / BLOCK; b++) {
          List<byte[]> may = block(f, o, b);
          may.subList(0, may.size() - 1).clear();
        }
      }
    }

    /** To an end within a block, too, which has to be read for that. */
    private void truncate(int f) throws StoreFailure {
      int size = 1 + random.nextInt(OBJECTS * OBJECT);
      if (random.nextBoolean()) {
        size = Math.ceilDiv(size, BLOCK) * BLOCK;
      }
      if (full == master) {
        makeRoom(); // it takes of the reserve
      }
      CompletableFuture<Void> done;
      try {
        done =
            files[f].truncate(files[f].truncateEpoch() + 1, size, LOCATION).toCompletableFuture();
      } catch (StoreFailure e) {
        requireBusy(e);
        return;
      }
      assertThat(done).isCompleted();
      files[f].committed();
      for (int b = size / BLOCK; b < OBJECTS * OBJECT / BLOCK; b++) {
        List<byte[]> may = block(f, b / (OBJECT / BLOCK), b % (OBJECT / BLOCK));
        int kept = Math.max(0, size - b * BLOCK);
        may.add(Arrays.copyOf(Arrays.copyOf(may.getLast(), kept), BLOCK));
      }
      settle(f);
    }

    /** What cannot be read just now is not lost. */
    private void requireBusy(StoreFailure e) {
      assertThat(e.errno()).as(e.detail()).isEqualTo(Errno.EBUSY);
      assertThat(loses || away >= 0).isTrue();
    }

    /** Where an append would go. */
    private void findEnd(int f) throws StoreFailure {
      int object = random.nextInt(OBJECTS);
      int end = OBJECT;
      while (end > 0 && block(f, object, (end - 1) / BLOCK).getLast()[(end - 1) % BLOCK] == 0) {
        end--;
      }
      try {
        assertThat(files[f].content().endOf(object, 0)).isGreaterThanOrEqualTo(end);
      } catch (StoreFailure e) {
        requireBusy(e);
      }
    }

    private void readAny(int f) {
      int object = random.nextInt(OBJECTS);
      int b = random.nextInt(OBJECT / BLOCK);
      MemorySegment scratch = MemorySegment.ofArray(new byte[BLOCK]);
      try {
        byte[] is =
            files[f]
                .content()
                .locate(object, b * BLOCK, BLOCK)
                .read(scratch)
                .toArray(ValueLayout.JAVA_BYTE);
        assertThat(block(f, object, b)).anyMatch(may -> Arrays.equals(may, is));
      } catch (StoreFailure e) {
        requireBusy(e);
      }
    }

    /** Has a reader go to a member for a range, which may end within a block. */
    private void send(int f) throws StoreFailure {
      int first = readers.nextInt(OBJECT / BLOCK);
      int length = (1 + readers.nextInt(OBJECT / BLOCK - first)) * BLOCK - readers.nextInt(BLOCK);
      Extract range = files[f].content().locate(readers.nextInt(OBJECTS), first * BLOCK, length);
      Optional<List<Reference.Run>> places = range.places();
      if (places.isEmpty() || sent.size() == MOST_SENT) {
        return;
      }
      try {
        MemorySegment is = range.read(MemorySegment.ofArray(new byte[range.scratchBytes()]));
        sent.add(new Sent(places.get(), is.toArray(ValueLayout.JAVA_BYTE)));
      } catch (StoreFailure e) {
        requireBusy(e);
      }
    }

    /** To anybody: who should have it is only more likely to. */
    private void follow(Sent reader) {
      int member = readers.nextInt(NODES);
      MemorySegment memory = MemorySegment.ofArray(new byte[reader.content.length]);
      Reference.Fetched fetched =
          new Reference(node(member), 0, new Transfer(reader.content.length, 0), reader.to)
              .fetch(
                  1, (file, o, at, into) -> read(member, (int) file.inode(), o, at, into), memory)
              .toCompletableFuture()
              .join();
      if (fetched == Reference.Fetched.RIGHT
          || (fetched == Reference.Fetched.WRONG && mutant == Mutant.TRUSTED)) {
        assertThat(memory.toArray(ValueLayout.JAVA_BYTE)).isEqualTo(reader.content);
        ANSWERED_ELSEWHERE.increment();
      }
    }

    private CompletionStage<Boolean> read(
        int member, int segment, long object, int offset, MemorySegment into) {
      try {
        boolean isThere = member != away && disks[member].list().contains(segment);
        if (isThere) {
          disks[member].open(segment).read(object * Reference.PART + offset, into.asByteBuffer());
        }
        return CompletableFuture.completedFuture(isThere);
      } catch (IOException e) {
        return CompletableFuture.completedFuture(false);
      }
    }

    /** Of each block that which there is counts from now on. */
    private void verify() throws StoreFailure {
      MemorySegment scratch = MemorySegment.ofArray(new byte[OBJECT + BLOCK]);
      for (int f = 0; f < FILES; f++) {
        for (int o = 0; o < OBJECTS; o++) {
          byte[] all =
              files[f].content().locate(o, 0, OBJECT).read(scratch).toArray(ValueLayout.JAVA_BYTE);
          for (int b = 0; b < OBJECT / BLOCK; b++) {
            byte[] is = Arrays.copyOfRange(all, b * BLOCK, (b + 1) * BLOCK);
            List<byte[]> may = block(f, o, b);
            assertThat(may.stream().anyMatch(m -> Arrays.equals(m, is)))
                .as("file %d, object %d, block %d", f, o, b)
                .isTrue();
            may.clear();
            may.add(is);
          }
        }
      }
    }

    // ---- the ways to the others

    private final class Links implements Copies {
      @Override
      public List<Member> members() {
        List<Member> members = new ArrayList<>();
        for (int i : voters) {
          if (i != master) {
            members.add(member(i, !hasWitness || i != away));
          }
        }
        if (learner >= 0 && (refilling || random.nextInt(8) > 0)) { // it is passed over at times
          members.add(member(learner, false));
        }
        return members;
      }

      private Member member(int i, boolean votes) {
        boolean isWanted = i != leaving;
        return new Member(node(i), votes, i != away, isWanted, !isWanted && i == away && isGone);
      }

      @Override
      public int view() {
        return 1;
      }

      @Override
      public long freeBytes() {
        return 1L << 30;
      }

      private BlockFile file(int i, int segment) throws IOException {
        BlockFile known = open.get(i).get(segment);
        if (known == null) {
          known =
              disks[i].list().contains(segment) ? disks[i].open(segment) : disks[i].create(segment);
          open.get(i).put(segment, known);
        }
        return known;
      }

      private interface Work {
        void on(BlockFile file) throws IOException;
      }

      private interface Task {
        void run() throws IOException;
      }

      /** As answers come; not always, since that takes long. */
      private void byAnotherThread(Task task) throws IOException {
        if (random.nextInt(100) > 0) {
          task.run();
          return;
        }
        try {
          OTHERS
              .submit(
                  () -> {
                    task.run();
                    return true;
                  })
              .get();
        } catch (ExecutionException e) {
          if (e.getCause() instanceof IOException io) {
            throw io;
          }
          throw new IllegalStateException(e);
        } catch (InterruptedException e) {
          throw new IllegalStateException(e);
        }
      }

      private CompletionStage<Long> at(NodeId member, int segment, Work work) {
        int i = (int) member.uuid().getLeastSignificantBits() - 1;
        boolean lost = loses && random.nextInt(3) == 0;
        meanwhile();
        try {
          if (i == away || (lost && random.nextBoolean())) {
            throw new IOException("no answer");
          }
          byAnotherThread(() -> work.on(file(i, segment)));
          if (lost) {
            throw new IOException("no answer, though it was done");
          }
          return CompletableFuture.completedFuture(incarnations[i]);
        } catch (IOException e) {
          if (e instanceof NoSpaceException && mutant == Mutant.FULL_TAKES_ALL) {
            return CompletableFuture.completedFuture(incarnations[i]);
          }
          return CompletableFuture.failedFuture(e);
        }
      }

      @Override
      public CompletionStage<Long> write(
          NodeId member, int segment, long offset, MemorySegment bytes) {
        if (!mayBeLate || late.size() == MOST_LATE || random.nextInt(4) == 0) {
          return at(member, segment, f -> f.write(offset, bytes.asByteBuffer()));
        }
        CompletableFuture<Long> answer = new CompletableFuture<>();
        late.add(
            () ->
                at(member, segment, f -> f.write(offset, bytes.asByteBuffer()))
                    .whenComplete(
                        (incarnation, failure) -> {
                          if (failure == null) {
                            answer.complete(incarnation);
                          } else {
                            answer.completeExceptionally(failure);
                          }
                        }));
        return answer;
      }

      @Override
      public CompletionStage<Long> sync(NodeId member, int segment) {
        return at(
            member,
            segment,
            f -> {
              if (mutant != Mutant.COPIES_NOT_SYNCED) {
                f.force();
              }
            });
      }

      @Override
      public CompletionStage<Long> identity(NodeId member) {
        int i = (int) member.uuid().getLeastSignificantBits() - 1;
        try {
          return i == away || loses
              ? CompletableFuture.failedFuture(new IOException("no answer"))
              : CompletableFuture.completedFuture(CopyId.of(disks[i]));
        } catch (IOException e) {
          return CompletableFuture.failedFuture(e);
        }
      }

      @Override
      public CompletionStage<Optional<CopyState>> state(NodeId member) {
        int i = (int) member.uuid().getLeastSignificantBits() - 1;
        try {
          return i == away || loses
              ? CompletableFuture.failedFuture(new IOException("no answer"))
              : CompletableFuture.completedFuture(
                  Optional.of(CopyState.of(disks[i], process(i)))
                      .filter(s -> mutant != Mutant.NOT_MARKED));
        } catch (IOException e) {
          return CompletableFuture.failedFuture(e);
        }
      }

      private long process(int i) {
        return mutant == Mutant.RESTART_NOT_DOUBTED ? 0 : incarnations[i];
      }

      @Override
      public CompletionStage<Void> mark(NodeId member, CopyState seen, CopyState next) {
        int i = (int) member.uuid().getLeastSignificantBits() - 1;
        meanwhile();
        try {
          CopyState.advance(disks[i], process(i), seen, next);
          return CompletableFuture.completedFuture(null);
        } catch (IOException e) {
          return CompletableFuture.failedFuture(e);
        }
      }

      @Override
      public CompletionStage<List<Integer>> segments(NodeId member, int from) {
        int i = (int) member.uuid().getLeastSignificantBits() - 1;
        try {
          return i == away || loses
              ? CompletableFuture.failedFuture(new IOException("no answer"))
              : CompletableFuture.completedFuture(
                  disks[i].list().stream().filter(s -> s >= from).toList());
        } catch (IOException e) {
          return CompletableFuture.failedFuture(e);
        }
      }

      @Override
      public CompletionStage<Void> read(
          NodeId member, int segment, long offset, MemorySegment into) {
        return at(
                member,
                segment,
                f -> {
                  ByteBuffer bytes = into.asByteBuffer();
                  f.read(offset, bytes);
                })
            .thenAccept(incarnation -> {});
      }

      @Override
      public void free(NodeId member, int segment, List<ByteRange> ranges) {
        var unused = at(member, segment, f -> f.punch(ranges));
      }

      @Override
      public void delete(NodeId member, int segment) {
        int i = (int) member.uuid().getLeastSignificantBits() - 1;
        if (i != away && !loses) {
          try {
            open.get(i).remove(segment);
            disks[i].delete(segment);
          } catch (IOException e) {
            // Its segments take space.
          }
        }
      }
    }
  }
}
