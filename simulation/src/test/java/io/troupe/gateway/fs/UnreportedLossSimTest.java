package io.troupe.gateway.fs;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Caller;
import io.troupe.actors.fs.Name;
import io.troupe.actors.id.FileId;
import io.troupe.actors.volume.MetadataDurability;
import io.troupe.actors.volume.RenameMode;
import io.troupe.osd.replica.SimOsd;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Losses that no program has seen, on clients with and without an unsynced log. */
final class UnreportedLossSimTest {
  private static final long ROOT = FileId.ROOT_INODE;
  private static final Name OLD = Name.of("old");
  private static final Name NEW = Name.of("new");

  record Setup(SimMount.Kind kind, MetadataDurability durability, boolean staysOpen) {}

  static Stream<Setup> setups() {
    return Stream.of(
        new Setup(SimMount.Kind.CLOSE_TO_OPEN, MetadataDurability.INTERVAL, false),
        new Setup(SimMount.Kind.CLOSE_TO_OPEN, MetadataDurability.INTERVAL, true),
        new Setup(SimMount.Kind.CLOSE_TO_OPEN, MetadataDurability.ALWAYS, true),
        new Setup(SimMount.Kind.STRICT, MetadataDurability.INTERVAL, false),
        new Setup(SimMount.Kind.STRICT, MetadataDurability.INTERVAL, true));
  }

  /** A client that keeps no copies of its writes, and has found that a write to NEW is lost. */
  private static final class Run {
    final ClusterSim cluster;
    final long oldInode;
    final OpenedFile writer;

    Run(Setup setup) throws IOException {
      ClusterSimScenario quiet =
          ClusterSimScenario.quiet(setup.durability(), 1, 0, 0, List.of(setup.kind()), false);
      cluster = new ClusterSim(1, ClusterSimSafetyRules.ALL, events -> quiet);
      cluster.startServers();
      oldInode = create(OLD).attributes().inode();
      writer = create(NEW);
      MemorySegment data = MemorySegment.ofArray(new byte[1024]).fill((byte) 1);
      call(fs -> fs.write(writer.handle(), 0, data, false)).orThrow();
      for (int osd = 0; osd < ClusterSimScenario.OSDS; osd++) {
        cluster.crashOsd(osd, SimOsd::losePower, cluster.events.nanos());
      }
      long released = setup.staysOpen() ? reopen() : writer.handle();
      assertEio(call(fs -> fs.release(released))); // the kernel discards this result
    }

    <T> Result<T> call(Function<VolumeFileSystem, CompletionStage<Result<T>>> call) {
      CompletableFuture<Result<T>> reply = new CompletableFuture<>();
      cluster.mounts.getFirst().call(call, reply::complete);
      cluster.events.runUntil(reply::isDone, Duration.ofMinutes(5));
      return reply.join();
    }

    OpenedFile create(Name name) {
      return call(fs -> fs.create(ROOT, name, 0644, Caller.ROOT, true, false)).orThrow();
    }

    long reopen() {
      return call(fs -> fs.open(writer.attributes().inode(), false)).orThrow().handle();
    }

    Result<Done> fsync(long handle) {
      return call(fs -> fs.fsync(handle));
    }

    Result<Done> replace() {
      return call(fs -> fs.rename(ROOT, NEW, ROOT, OLD, RenameMode.REPLACE));
    }
  }

  private static void assertEio(Result<Done> result) {
    assertThat(result)
        .isInstanceOfSatisfying(
            Result.Failed.class, f -> assertThat(f.errno()).isEqualTo(Errno.EIO));
  }

  @ParameterizedTest
  @MethodSource("setups")
  void anFsyncOfALaterHandleReportsTheLossOnce(Setup setup) throws IOException {
    Run run = new Run(setup);
    long later = run.reopen();

    assertEio(run.fsync(later));

    run.fsync(later).orThrow();
    run.fsync(run.reopen()).orThrow();
    run.replace().orThrow();
    if (setup.staysOpen()) {
      assertEio(run.fsync(run.writer.handle()));
    }
  }

  @ParameterizedTest
  @MethodSource("setups")
  void aReplacingRenameReportsTheLossOnceAndKeepsTheOldFile(Setup setup) throws IOException {
    Run run = new Run(setup);

    assertEio(run.replace());

    assertThat(run.call(fs -> fs.lookup(ROOT, OLD)).orThrow().inode()).isEqualTo(run.oldInode);
    run.replace().orThrow();
    if (setup.staysOpen()) {
      assertEio(run.fsync(run.writer.handle()));
    }
  }
}
