package io.troupe.gateway.fs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.Caller;
import io.troupe.actors.fs.DirectoryEntry;
import io.troupe.actors.fs.Name;
import io.troupe.actors.id.FileId;
import io.troupe.mrc.delegation.DelegationSafetyRule;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Closed files survive the eviction of their mount and the power failure of the MRC. */
final class WriteBackReplaySimTest {
  private static final int FILES = 20;
  private static final int SEEDS = 4;
  private static final String LAST = "f" + (FILES - 1);

  /** Each scenario fails without its rule. */
  private static final Map<DelegationSafetyRule, Consumer<Copy>> SCENARIOS =
      Map.of(
          DelegationSafetyRule.REPLAY_AFTER_EVICTION, copy -> copy.sleepDuringAListing(false),
          DelegationSafetyRule.CHECK_FOR_CONFLICTS, Copy::unlinkAFileThatIsWrittenLater,
          DelegationSafetyRule.SET_CONFLICTS_ASIDE, Copy::createANameThatIsTakenLater,
          DelegationSafetyRule.SYNC_BATCHES, Copy::losePowerAfterAFlush,
          DelegationSafetyRule.SYNC_NAMESPACE_CHANGES, Copy::losePowerAfterADirectChange);

  @ParameterizedTest
  @EnumSource(
      names = {
        "REPLAY_AFTER_EVICTION",
        "CHECK_FOR_CONFLICTS",
        "SET_CONFLICTS_ASIDE",
        "SYNC_BATCHES",
        "SYNC_NAMESPACE_CHANGES"
      })
  void nothingIsLostUnlessTheRuleIsDisabled(DelegationSafetyRule rule) throws IOException {
    run(rule, ClusterSimSafetyRules.ALL);

    assertThatThrownBy(() -> run(rule, new ClusterSimSafetyRules(rule.name())))
        .isInstanceOf(AssertionError.class);
  }

  private static void run(DelegationSafetyRule scenario, ClusterSimSafetyRules rules)
      throws IOException {
    for (int seed = 1; seed <= SEEDS; seed++) {
      Objects.requireNonNull(SCENARIOS.get(scenario)).accept(new Copy(seed, rules));
    }
  }

  @Test
  void theNextProcessReplaysTheChangesOfAnEvictedMount() throws IOException {
    new Copy(1, ClusterSimSafetyRules.ALL).sleepDuringAListing(true);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aMountLosesNothingToAListingWhileItWaitsForTheOsds(boolean restartsMrc) throws IOException {
    Copy copy = new Copy(1, ClusterSimSafetyRules.ALL);
    copy.sim.cluster.busyPercent = 100;

    assertThat(copy.list(copy.sim.second, copy.directory)).hasSize(FILES - 1);
    if (restartsMrc) {
      copy.sim.restartMrc();
    }
    copy.sim.cluster.busyPercent = 0;
    copy.sim.pass(20);

    copy.assertComplete();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aLateUnlinkSparesAFileThatAnotherEvictedMountHasWritten(boolean restartsMrc)
      throws IOException {
    Copy copy = new Copy(1, ClusterSimSafetyRules.ALL);
    ScriptedClusterSim sim = copy.sim;
    SimMount writer = new SimMount(sim.cluster.mounts.size(), SimMount.Kind.DEFERRING, sim.cluster);
    writer.link.makeReliable();
    String name = "f" + (FILES - 2);
    sim.call(sim.first, fs -> fs.unlink(copy.directory, Name.of(name))).orThrow();
    sim.first.pauseUntil(sim.in(60));
    copy.list(writer, copy.directory);
    sim.pass(1);
    copy.list(writer, copy.directory);
    for (int i = 0; i < FILES - 2; i++) {
      String other = "f" + i;
      sim.call(writer, fs -> fs.unlink(copy.directory, Name.of(other))).orThrow();
      copy.expected.remove(other);
    }
    long inode = sim.call(writer, fs -> fs.lookup(copy.directory, Name.of(name))).orThrow().inode();
    long handle = sim.call(writer, fs -> fs.open(inode, false)).orThrow().handle();
    sim.call(writer, fs -> fs.write(handle, 1, MemorySegment.ofArray(new byte[] {9}), false))
        .orThrow();
    sim.call(writer, fs -> fs.flush(handle)).orThrow();
    sim.call(writer, fs -> fs.release(handle)).orThrow();
    assertThat(writer.hasBacklog()).isTrue();
    writer.pauseUntil(sim.in(120));

    if (restartsMrc) {
      copy.list(sim.second, copy.directory); // evicts the writer
      copy.write(sim.second, "synced", 1);
      sim.call(sim.second, VolumeFileSystem::sync).orThrow();
      sim.restartMrc();
    }
    sim.pass(130);

    copy.assertComplete();
    assertThat(sim.call(sim.first, fs -> fs.getAttributes(inode)).orThrow().sizeBytes())
        .isEqualTo(2);
  }

  /** The first mount has just closed some one-byte files, and buffered the last of them. */
  private static final class Copy {
    final ScriptedClusterSim sim;
    final long directory;
    final Map<String, Integer> expected = new HashMap<>();

    Copy(long seed, ClusterSimSafetyRules rules) throws IOException {
      sim = new ScriptedClusterSim(seed, true, rules, ClusterSimSettings.DEFAULT);
      directory = sim.cluster.directory;
      sim.call(sim.first, fs -> fs.getAttributes(directory)).orThrow();
      sim.pass(1);
      sim.call(sim.first, fs -> fs.readDirectory(directory, 0, 100)).orThrow();
      IntStream.range(0, FILES - 1).forEach(i -> write(sim.first, "f" + i, i + 1));
      sim.call(sim.first, fs -> fs.fsyncDirectory(directory)).orThrow();
      write(sim.first, LAST, FILES);
      assertThat(sim.first.hasBacklog()).isTrue();
    }

    long write(SimMount mount, String name, int value) {
      OpenedFile file =
          sim.call(
                  mount, fs -> fs.create(directory, Name.of(name), 0644, Caller.ROOT, false, false))
              .orThrow();
      MemorySegment data = MemorySegment.ofArray(new byte[] {(byte) value});
      sim.call(mount, fs -> fs.write(file.handle(), 0, data, false)).orThrow();
      sim.call(mount, fs -> fs.flush(file.handle())).orThrow();
      sim.call(mount, fs -> fs.release(file.handle())).orThrow();
      expected.put(name, value);
      return file.attributes().inode();
    }

    List<DirectoryEntry> list(SimMount mount, long in) {
      return sim.call(mount, fs -> fs.readDirectory(in, 0, 100)).orThrow().entries();
    }

    Map<String, Integer> read(SimMount mount, long in) {
      Map<String, Integer> found = new HashMap<>();
      for (DirectoryEntry e : list(mount, in)) {
        long handle =
            sim.call(mount, fs -> fs.open(e.attributes().inode(), false)).orThrow().handle();
        byte[] data = new byte[1];
        sim.call(mount, fs -> fs.read(handle, 0, MemorySegment.ofArray(data))).orThrow();
        sim.call(mount, fs -> fs.release(handle)).orThrow();
        found.put(e.name().toString(), (int) data[0]);
      }
      return found;
    }

    long lookUp(long parent, String name) {
      Result<Attributes> found = sim.call(sim.first, fs -> fs.lookup(parent, Name.of(name)));
      assertThat(found).isInstanceOf(Result.Ok.class);
      return found.orThrow().inode();
    }

    void assertComplete() {
      assertThat(read(sim.second, directory)).isEqualTo(expected);
    }

    void sleepDuringAListing(boolean dies) {
      sim.first.pauseUntil(sim.in(60));
      assertThat(read(sim.second, directory)).doesNotContainKey(LAST);
      if (dies) {
        sim.first.kill(1);
      }
      sim.pass(70);

      assertComplete();
      sim.call(sim.first, fs -> fs.fsyncDirectory(directory)).orThrow();
    }

    void unlinkAFileThatIsWrittenLater() {
      String name = "f" + (FILES - 2);
      sim.call(sim.first, fs -> fs.unlink(directory, Name.of(name))).orThrow();
      sim.first.pauseUntil(sim.in(60));
      long written = write(sim.second, name, 99);
      sim.pass(70);

      assertComplete();
      assertThat(lookUp(directory, name)).isEqualTo(written);
    }

    void createANameThatIsTakenLater() {
      sim.first.pauseUntil(sim.in(60));
      write(sim.second, LAST, 99);
      sim.pass(70);

      assertComplete();
      long own = lookUp(lookUp(FileId.ROOT_INODE, "lost+found"), "0");
      assertThat(Set.copyOf(read(sim.first, own).values())).containsExactly(FILES);
    }

    void losePowerAfterAFlush() {
      sim.cluster.events.runUntil(() -> !sim.first.hasBacklog(), Duration.ofHours(1));
      sim.restartMrc();
      sim.pass(10);

      assertComplete();
    }

    void losePowerAfterADirectChange() {
      sim.call(sim.second, fs -> fs.unlink(directory, Name.of(LAST))).orThrow();
      expected.remove(LAST);
      sim.restartMrc();
      sim.call(sim.second, fs -> fs.fsyncDirectory(directory)).orThrow();

      assertComplete();
    }
  }
}
