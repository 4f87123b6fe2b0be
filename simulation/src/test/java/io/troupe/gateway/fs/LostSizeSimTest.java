package io.troupe.gateway.fs;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.volume.MetadataDurability;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.mrc.volume.SimActorRefs;
import io.troupe.mrc.volume.SimMrc;
import io.troupe.testkit.SeededSimulationRunner;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** An fsync has to restore a file size that the MRC has lost in a power failure. */
final class LostSizeSimTest {
  private static final int BYTES = 100;

  @Test
  void fsyncDoesNotRelyOnAnotherClientsUnsyncedSize() {
    SeededSimulationRunner.each(400, LostSizeSimTest::extendDuringFsync);
  }

  private static void extendDuringFsync(long seed) throws IOException {
    ClusterSimDriver sim =
        new ClusterSimDriver(
            seed,
            ClusterSimSafetyRules.ALL,
            ClusterSimSettings.DEFAULT,
            ClusterSimDriver.javaClients(2, MetadataDurability.INTERVAL, 0, 0));
    SimMrc mrc = sim.cluster.mrc;
    VolumeFileSystem writer = sim.client(0);
    VolumeFileSystem other = sim.client(1);
    long handle = sim.open(writer);
    long otherHandle = sim.open(other);
    sim.await(writer.fsync(handle)).orThrow(); // the first batch of an MRC is always synced
    writeAndReport(sim, writer, handle, 0);
    sim.restartMrc(true);

    CompletableFuture<VolumeCommand.Asked> sizeCheck = new CompletableFuture<>();
    mrc.rewriteRequests(
        request ->
            request instanceof VolumeCommand.GetAttributes && sizeCheck.complete(request)
                ? new VolumeCommand.GetIncarnation(SimActorRefs.to(_ -> {}))
                : request);
    var fsync = writer.fsync(handle);
    sim.events.runUntil(sizeCheck::isDone, Duration.ofMinutes(1));
    writeAndReport(sim, other, otherHandle, BYTES);
    mrc.ask(sizeCheck.join());
    sim.await(fsync).orThrow();

    assertThat(mrc.describeDurable(sim.inode).attributes().sizeBytes())
        .isGreaterThanOrEqualTo(BYTES);
  }

  private static void writeAndReport(
      ClusterSimDriver sim, VolumeFileSystem fs, long handle, long offset) {
    sim.await(fs.write(handle, offset, MemorySegment.ofArray(new byte[BYTES]), false)).orThrow();
    sim.await(fs.flush(handle)).orThrow();
  }
}
