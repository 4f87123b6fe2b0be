package io.troupe.gateway.fs;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.volume.AttributeChange;
import io.troupe.actors.volume.MetadataDurability;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.gateway.io.RetryExecutor;
import java.lang.foreign.MemorySegment;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.Test;

/** Tests writes that clear set-user-id and set-group-id, as all but root's do, and appends. */
final class SetuidClearingAndAppendTest {
  private final SimTimer sim = new SimTimer(1);
  private final FakeSingleFileCluster cluster = new FakeSingleFileCluster(sim);
  private final RetryExecutor retry = new RetryExecutor(sim, Duration.ofSeconds(5));
  private final VolumeFileSystem fs = cluster.client(retry, MetadataDurability.ALWAYS);

  private <T> T await(CompletionStage<Result<T>> stage) {
    sim.run();
    return stage.toCompletableFuture().getNow(Result.failed(Errno.ENOSYS, "not done")).orThrow();
  }

  private long open() {
    long handle = await(fs.open(FakeSingleFileCluster.INODE, false)).handle();
    cluster.requests.clear();
    return handle;
  }

  private void writeAsUser(long handle) {
    await(fs.write(handle, 0, MemorySegment.ofArray(new byte[] {7}), true));
  }

  private List<VolumeCommand.ReportSize> reports() {
    return cluster.requests.stream()
        .filter(c -> c instanceof VolumeCommand.ReportSize)
        .map(c -> (VolumeCommand.ReportSize) c)
        .toList();
  }

  @Test
  void writeToAnUnprivilegedFileNeedsNoMrcRequest() {
    long handle = open();

    for (int i = 0; i < 5; i++) {
      writeAsUser(handle);
    }

    assertThat(cluster.requests).isEmpty();
  }

  @Test
  void writeClearsPrivilegesBeforeItReturns() {
    cluster.mode = 0106755;
    long handle = open();

    writeAsUser(handle);
    assertThat(cluster.mode).isEqualTo(0100755);

    cluster.requests.clear();
    writeAsUser(handle);
    assertThat(cluster.requests).as("once suffices").isEmpty();
  }

  @Test
  void nextReportClearsPrivilegesSetByAnotherClient() {
    long handle = open();
    writeAsUser(handle);

    cluster.mode = 0104755;
    await(fs.flush(handle));

    assertThat(cluster.mode).isEqualTo(0100755);
    await(fs.write(handle, 1, MemorySegment.ofArray(new byte[] {7}), false));
    cluster.requests.clear();
    await(fs.flush(handle));
    assertThat(reports()).singleElement().matches(r -> !r.clearPrivileges());
  }

  @Test
  void privilegesSetAfterTheWriteStay() {
    long handle = open();
    writeAsUser(handle);

    await(fs.setAttributes(FakeSingleFileCluster.INODE, AttributeChange.NONE.withMode(04755)));
    await(fs.flush(handle));

    assertThat(cluster.mode).isEqualTo(0104755);
    assertThat(cluster.size).isEqualTo(1);
  }

  private long append(long handle, int length) {
    return await(fs.append(handle, MemorySegment.ofArray(new byte[length]), false));
  }

  @Test
  void appendsAfterDataWrittenBeforeTheOpen() {
    long first = open();
    assertThat(append(first, 10)).isZero();
    await(fs.flush(first));

    cluster.size = 5000;
    long second = open();

    assertThat(append(second, 3)).isEqualTo(5000);
    assertThat(append(first, 4)).isEqualTo(5003);
    await(fs.release(second));
    assertThat(cluster.size).isEqualTo(5007);
  }

  @Test
  void appendsAtZeroAfterAnotherClientsTruncate() {
    long handle = open();
    append(handle, 5000);
    await(fs.flush(handle));

    await(cluster.truncate(0));

    assertThat(append(handle, 3)).isZero();
    await(fs.release(handle));
    assertThat(cluster.size).isEqualTo(3);
  }
}
