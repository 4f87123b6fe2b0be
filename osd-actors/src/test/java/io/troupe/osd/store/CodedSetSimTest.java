package io.troupe.osd.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.directory.DiskBalance;
import io.troupe.actors.fs.ErasureCode;
import io.troupe.actors.replica.CodingStatus;
import io.troupe.osd.coding.CodingSafetyRule;
import io.troupe.osd.coding.ShardHost;
import io.troupe.osd.coding.Stripe;
import io.troupe.testkit.SeededSimulationRunner;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Simulates a coded replica set under load, while OSDs crash, go offline, lose or corrupt their
 * data, fill up, drain and are replaced. After each step, and inside the steps of the coder, each
 * referenced block must survive the loss of any M OSDs, less those whose damage is not repaired
 * yet.
 */
class CodedSetSimTest {
  private static final int SEEDS = 120;
  private static final int STEPS = 200;
  private static final int MAX_ROUNDS = 30;
  private static final int MAX_DEPOSED = 2;
  private static final List<ErasureCode> CODES =
      Stream.of("2+1", "2+2", "4+1", "3+2", "3+1", "4+2").map(ErasureCode::parse).toList();

  @Test
  void eachBlockSurvivesTheLossesThatItsCodePromises() {
    SeededSimulationRunner.each(
        SEEDS, seed -> new Simulation(seed, EnumSet.allOf(CodingSafetyRule.class)).go());
  }

  @Test
  void balancingKeepsThatPromiseAndEnds() {
    SeededSimulationRunner.each(
        SEEDS / 10,
        seed -> {
          Simulation simulation = new Simulation(seed, EnumSet.allOf(CodingSafetyRule.class));
          simulation.set.client.capacityBytes = 1 << 20;
          simulation.set.addNode();
          simulation.go();
        });
  }

  @Test
  void shardsMoveToNewOsdsAndThenStay() throws Exception {
    Simulation simulation = new Simulation(6, EnumSet.allOf(CodingSafetyRule.class));
    SimCodedSet set = simulation.set;
    set.concurrently = () -> {};
    for (int i = 0; i < 100; i++) {
      simulation.files.write();
      simulation.files.syncAll();
    }
    simulation.requireQuietEnd();
    set.addNode();
    SimShardOsd added = set.nodes.getLast().shards;
    added.host = "new";
    set.client.capacityBytes = set.client.osds().stream().mapToLong(set.client::usedBytes).sum();

    List<List<Stripe.Shard>> rounds = new ArrayList<>();
    for (int i = 0; i < 10; i++) {
      set.advanceTime(DiskBalance.ROUND);
      set.runCoderUntilIdle();
      set.client.deliverLate();
      simulation.requireRedundancy();
      rounds.add(set.client.files());
    }

    assertThat(added.files()).isNotEmpty();
    assertThat(rounds.getLast()).isEqualTo(rounds.get(5));
    simulation.files.readAll();
  }

  @Test
  void theCoderLosesNothingThroughTheSegmentIndex() {
    SeededSimulationRunner.each(
        SEEDS / 2,
        seed ->
            new Simulation(seed, EnumSet.allOf(CodingSafetyRule.class)).withSegmentIndex().go());
  }

  @ParameterizedTest
  @EnumSource(CodingSafetyRule.class)
  void detectsEachDisabledRule(CodingSafetyRule rule) {
    long first = // saves a long search
        switch (rule) {
          case SAME_INCARNATION -> 177;
          case DISTINCT_OSDS -> 6;
          case KEEP_NEWER_SHARDS -> 3;
          default -> 1;
        };
    Set<CodingSafetyRule> others = EnumSet.complementOf(EnumSet.of(rule));

    assertThat(
            SeededSimulationRunner.anyFails(
                first, 1_000, seed -> new Simulation(seed, others).go()))
        .isTrue();
  }

  private static final class Simulation {
    private enum Actor {
      NONE,
      CODER,
      READER
    }

    private final Random random;
    private final SimCodedSet set;
    private final SimCodedFiles files;
    private final SimRedundancyChecker checker;
    private final int parity;

    /** The OSDs that have lost data since the set was last fully repaired. */
    private final Set<SimCodedSet.Node> damaged = new LinkedHashSet<>();

    private final List<SimCodedSet.Master> deposed = new ArrayList<>();
    private Optional<SimCodedSet.Node> full = Optional.empty();

    /** The actor that is waiting for a reply. The other actors may run during the wait. */
    private Actor waiting = Actor.NONE;

    private boolean hasCodedDuringRead;
    private boolean indexesSegments;

    /** OSDs that have left without a replacement. */
    private int vacancies;

    Simulation(long seed, Set<CodingSafetyRule> rules) throws IOException, ObjectStoreException {
      this.random = new Random(new SplittableRandom(seed).nextLong());
      this.set = new SimCodedSet(random, CODES.get((int) (seed % CODES.size())), rules);
      this.files =
          new SimCodedFiles(random, set, () -> set.client.dropsMessages || full.isPresent());
      this.checker = new SimRedundancyChecker(set.client);
      this.parity = set.code.parityShards();
      set.concurrently = this::actConcurrently;
      set.timesOut = () -> waiting == Actor.CODER && random.nextInt(15) == 0;
    }

    Simulation withSegmentIndex() {
      indexesSegments = true;
      return this;
    }

    void go() throws Exception {
      for (int i = 0; i < STEPS; i++) {
        if (indexesSegments && random.nextInt(8) == 0) {
          set.master().store.indexSegmentsWhen(() -> true);
          set.records.requireCorrectSegmentIndex();
        }
        set.client.dropsMessages = random.nextInt(6) == 0;
        set.advanceTime(
            Duration.ofMillis(random.nextInt(50) == 0 ? 700_000 : random.nextInt(1_500)));
        int dice = random.nextInt(100);
        if (dice < 1) {
          repairAll();
        } else if (dice < 4) {
          set.client.deliverLate();
        } else if (dice < 12 && !deposed.isEmpty()) {
          runCoder(any(deposed));
        } else if (dice < 40) {
          runCoder(set.master());
        } else if (dice < 48) {
          read();
        } else {
          act();
        }
        requireRedundancy();
      }
      requireQuietEnd();
      for (int i = 0; i < parity; i++) {
        decommission(any(nodes(node -> node.is(ShardHost.State.UP))));
      }
      files.readAll();
    }

    private <T> T any(List<T> choices) {
      return choices.get(random.nextInt(choices.size()));
    }

    private List<SimCodedSet.Node> nodes(Predicate<SimCodedSet.Node> filter) {
      return set.nodes.stream().filter(filter).toList();
    }

    private void requireRedundancy() {
      checker.requireTolerance(
          parity - damaged.size(),
          set.records,
          set.voters.stream().map(SimCodedSet.Node::copies).toList());
    }

    private void runCoder(SimCodedSet.Master master) {
      waiting = Actor.CODER;
      for (int i = random.nextInt(12); i >= 0 && master.stepCoder(); i--) {}
      waiting = Actor.NONE;
    }

    private void read() {
      waiting = Actor.READER;
      hasCodedDuringRead = false;
      files.read(() -> hasCodedDuringRead || mayBeBusy());
      waiting = Actor.NONE;
    }

    private boolean mayBeBusy() {
      return set.client.dropsMessages
          || nodes(node -> isOffline(node) || damaged.contains(node)).size() > parity;
    }

    private static boolean isOffline(SimCodedSet.Node node) {
      return node.is(ShardHost.State.AWAY) || node.is(ShardHost.State.GONE);
    }

    private void actConcurrently() {
      Actor paused = waiting;
      if (paused == Actor.NONE || random.nextInt(10) > 0) {
        return;
      }
      waiting = Actor.NONE;
      if (paused == Actor.READER) {
        hasCodedDuringRead = true;
        for (int i = 0; i < 20 && set.master().stepCoder(); i++) {}
        set.runMembers(false);
      } else {
        try {
          act();
        } catch (IOException | ObjectStoreException e) {
          throw new AssertionError(e);
        }
      }
      requireRedundancy();
      waiting = paused;
    }

    private void act() throws IOException, ObjectStoreException {
      int dice = random.nextInt(100);
      if (dice < 32) {
        files.write();
      } else if (dice < 54) {
        files.sync();
      } else if (dice < 56) {
        files.truncate(this::mayBeBusy);
      } else if (dice < 57) {
        files.delete();
      } else if (dice < 59) {
        files.takeSnapshot();
      } else if (dice < 60) {
        files.removeSnapshot();
      } else if (dice < 62) {
        set.master().coder.codeBelow(Integer.MAX_VALUE);
      } else if (dice < 65) {
        files.read(this::mayBeBusy);
      } else if (dice < 76) {
        set.runMembers(false);
        set.replaceMembers();
      } else if (dice < 78) {
        set.master().store.segments().reclaimPending();
      } else {
        injectFault(any(nodes(node -> node.shards.isOnline())));
      }
    }

    // ---- faults

    private void injectFault(SimCodedSet.Node node) throws IOException, ObjectStoreException {
      switch (random.nextInt(22)) {
        case 0, 1, 2, 3, 4 -> {
          node.restart(random.nextInt(4) > 0);
          failOverIfMaster(node);
        }
        case 5, 6 -> failOver();
        case 7 -> {
          files.syncWithUnknownOutcome();
          failOver();
        }
        case 8, 9 -> {
          if (mayGoOffline()) {
            node.shards.state = random.nextBoolean() ? ShardHost.State.AWAY : ShardHost.State.GONE;
            failOverIfMaster(node);
          }
        }
        case 10, 11, 12 -> endOutages();
        case 13 -> {
          if (full.isEmpty()) {
            full = Optional.of(node);
            node.setFull(true);
          }
        }
        case 14 -> {
          if (mayDamage(node)) {
            node.loseDisk();
            failOverIfMaster(node);
          }
        }
        case 15, 16, 17 -> {
          if (mayDamage(node)) {
            corrupt(node);
          }
        }
        case 18 -> {
          if (mayGoOffline() && mayDamage(node)) {
            decommission(node);
          }
        }
        case 19 -> drain(node);
        default -> set.decideCommit(true);
      }
    }

    /** The log needs a majority of the voters. */
    private boolean mayGoOffline() {
      return nodes(
                  node ->
                      isOffline(node)
                          || (node.is(ShardHost.State.REMOVED) && set.voters.contains(node)))
              .size()
          < parity;
    }

    private boolean mayDamage(SimCodedSet.Node node) {
      if (damaged.size() < parity) {
        damaged.add(node);
      }
      return damaged.contains(node);
    }

    private void corrupt(SimCodedSet.Node node) {
      for (int file : node.shards.files()) {
        int offset = random.nextInt(Math.max(1, set.client.sent(file).length));
        if (random.nextInt(4) == 0) {
          node.shards.addBadSector(file, offset / BlockMap.BLOCK_BYTES);
        } else {
          node.shards.disk().flipBit(file, offset);
        }
      }
      SimRedundancyChecker.forEachBlock(
          set.records,
          (segment, block, isIntact) -> {
            if (random.nextInt(8) == 0) {
              node.copies().flipBit(segment, block * BlockMap.BLOCK_BYTES + 100);
            }
          });
    }

    private void decommission(SimCodedSet.Node node) throws IOException, ObjectStoreException {
      node.shards.state = ShardHost.State.REMOVED;
      node.loseDisk();
      failOverIfMaster(node);
      replace(node);
    }

    private void drain(SimCodedSet.Node node) {
      if (nodes(other -> other.isDraining && !other.is(ShardHost.State.REMOVED)).isEmpty()) {
        node.shards.state = ShardHost.State.LEAVING;
        replace(node);
        node.isDraining = true;
      }
    }

    private void replace(SimCodedSet.Node node) {
      if (node.isDraining) {
        return; // it has been replaced already
      }
      if (random.nextInt(4) == 0) {
        vacancies++;
      } else {
        set.addNode();
      }
    }

    private void failOverIfMaster(SimCodedSet.Node node) throws IOException, ObjectStoreException {
      if (node == set.master().node) {
        failOver();
      }
    }

    private void failOver() throws IOException, ObjectStoreException {
      freeSpace(); // a master cannot begin to serve on a full disk
      deposed.add(set.master());
      if (deposed.size() > MAX_DEPOSED) {
        deposed.removeFirst();
      }
      set.elect(any(set.voters.stream().filter(node -> node.shards.isOnline()).toList()));
      files.reopen();
    }

    private void freeSpace() {
      full.ifPresent(node -> node.setFull(false));
      full = Optional.empty();
    }

    private void endOutages() {
      freeSpace();
      nodes(Simulation::isOffline)
          .forEach(
              node ->
                  node.shards.state =
                      node.isDraining ? ShardHost.State.LEAVING : ShardHost.State.UP);
    }

    // ---- without faults

    /** Lets the set work until it has its full redundancy again. No request is needed for that. */
    private void repairAll() throws IOException, ObjectStoreException {
      set.client.dropsMessages = false;
      endOutages();
      for (; vacancies > 0; vacancies--) {
        set.addNode();
      }
      files.syncAll();
      set.client.deliverLate();
      settle();
      for (SimCodedSet.Node node : damaged) {
        if (set.voters.contains(node)) {
          set.scrubCopies(node);
        }
      }
      settle();
      damaged.clear();
      requireRedundancy();
    }

    private void settle() throws IOException, ObjectStoreException {
      for (int round = 0; round < 2 || !set.isSettled(); round++) {
        assertThat(round).as("rounds until the set has settled").isLessThan(MAX_ROUNDS);
        if (set.master().node.isDraining) {
          failOver();
        }
        set.master().store.segments().reclaimPending();
        set.runCoderUntilIdle();
        set.runMembers(
            true); // a scan that spanned the next line would be followed by a very long pause
        set.advanceTime(Duration.ofDays(10));
        set.runCoderUntilIdle();
        set.runMembers(true);
        set.replaceMembers();
        requireRedundancy();
      }
    }

    private void requireQuietEnd() throws IOException, ObjectStoreException {
      repairAll();
      assertThat(checker.uncoded(set.records))
          .as("only a nearly empty open segment may wait for ever")
          .hasSizeLessThan(SimCodedSet.SEGMENT_BLOCKS / 16);
      checker.requireNoWaste(set.records);

      int open = set.master().coder.status().orElseThrow().openSegment();
      set.master().coder.codeBelow(open + 1);
      settle();

      assertThat(checker.uncoded(set.records)).isEmpty();
      checker.requireNoWaste(set.records);
      CodingStatus status = set.master().coder.status().orElseThrow();
      assertThat(status)
          .isEqualTo(
              new CodingStatus(
                  0,
                  set.records.liveBlocks() * BlockMap.BLOCK_BYTES,
                  0,
                  0,
                  parity,
                  status.shards(),
                  open + 1,
                  open + 1,
                  Optional.empty()));
      for (SimCodedSet.Node member : set.voters) {
        assertThat(member.copies().allocatedBlocks())
            .as("blocks in the copies %s", member.copies().list())
            .isZero();
      }
      files.check();
      files.readAll();
    }
  }
}
