package io.troupe.gateway.fs;

import static io.troupe.actors.ask.AsyncResultCombinators.failed;
import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.ask.AsyncResultCombinators;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Name;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.volume.MetadataDurability;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.actors.volume.VolumeFeature;
import io.troupe.gateway.io.RetryExecutor;
import java.lang.foreign.MemorySegment;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.apache.pekko.actor.typed.ActorRef;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class FileFetcherTest {
  private static final byte[] CONTENT = {1, 2, 3};
  private static final byte[] VALUE = {4};

  private CompletionStage<Result<byte[]>> xattr = AsyncResultCombinators.ok(VALUE);
  private boolean isDenied;

  private final SimTimer sim = new SimTimer(1);
  private final FakeSingleFileCluster cluster =
      new FakeSingleFileCluster(sim) {
        @Override
        public <T> CompletionStage<Result<T>> askVolume(
            PartitionId partition, Function<ActorRef<Result<T>>, VolumeCommand> command) {
          return switch (command.apply(nobody())) {
            case VolumeCommand.GetXattr _ -> GatewayRequestHandler.typed(xattr);
            case VolumeCommand.Audit _ -> failed(Errno.EACCES);
            default -> super.askVolume(partition, command);
          };
        }

        @Override
        public boolean has(VolumeId volume, VolumeFeature feature) {
          return isDenied && feature == VolumeFeature.AUDIT;
        }
      };
  private final VolumeFileSystem fs =
      cluster.client(new RetryExecutor(sim, Duration.ofSeconds(5)), MetadataDurability.ALWAYS);

  private <T> Result<T> await(CompletionStage<Result<T>> stage) {
    sim.run();
    return stage.toCompletableFuture().getNow(Result.failed(Errno.ENOSYS, "not done"));
  }

  private Result<FetchedFile> fetch(int maxBytes) {
    return await(fs.fetch(FileId.ROOT_INODE, Name.of("file"), 1, Name.of("user.a"), maxBytes));
  }

  private void assertFetchFails(Errno errno) {
    assertThat(fetch(CONTENT.length))
        .isInstanceOfSatisfying(Result.Failed.class, f -> assertThat(f.errno()).isEqualTo(errno));
  }

  @BeforeEach
  void writeFile() {
    long handle = await(fs.open(FakeSingleFileCluster.INODE, false)).orThrow().handle();
    await(fs.write(handle, 0, MemorySegment.ofArray(CONTENT), false)).orThrow();
    await(fs.fsync(handle)).orThrow();
    await(fs.release(handle)).orThrow();
  }

  @AfterEach
  void leavesNoFileOpen() {
    assertThat(cluster.opens).isZero();
  }

  @Test
  void readsAFileUpToTheLimit() {
    assertThat(fetch(CONTENT.length).orThrow())
        .isInstanceOfSatisfying(
            FetchedFile.Whole.class,
            file -> {
              assertThat(file.content()).isEqualTo(CONTENT);
              assertThat(file.xattr()).hasValue(VALUE);
            });
  }

  @Test
  void leavesALargerFileOpen() {
    xattr = failed(Errno.ENODATA);

    FetchedFile.Open file = (FetchedFile.Open) fetch(CONTENT.length - 1).orThrow();

    byte[] read = new byte[CONTENT.length];
    await(fs.read(file.handle(), 0, MemorySegment.ofArray(read))).orThrow();
    assertThat(read).isEqualTo(CONTENT);
    assertThat(file.xattr()).isEmpty();
    await(fs.release(file.handle())).orThrow();
  }

  @ParameterizedTest
  @CsvSource({"EACCES, EACCES", "ENOENT, ESTALE"})
  void failsIfTheExtendedAttributeIsUnavailable(Errno ofServer, Errno reported) {
    xattr = failed(ofServer);

    assertFetchFails(reported);
  }

  @Test
  void failsIfTheOpenIsNotAllowed() {
    isDenied = true;

    assertFetchFails(Errno.EACCES);
  }

  @Test
  void failsIfTheFileIsTruncatedBeforeTheRead() {
    CompletableFuture<Result<byte[]>> held = new CompletableFuture<>();
    xattr = held;
    var fetched = fs.fetch(FileId.ROOT_INODE, Name.of("file"), 1, Name.of("user.a"), 3);
    sim.run();
    await(fs.truncateOpenFile(FakeSingleFileCluster.INODE, 1)).orThrow();

    held.complete(Result.ok(VALUE));

    assertThat(await(fetched))
        .isInstanceOfSatisfying(
            Result.Failed.class, f -> assertThat(f.errno()).isEqualTo(Errno.ESTALE));
  }

  @Test
  void failsIfTheDataIsUnavailable() {
    cluster.osds.getFirst().broken = true;

    assertFetchFails(Errno.EIO);
  }

  @Test
  void opensOnlyRegularFiles() {
    cluster.mode = 0120777;

    assertFetchFails(Errno.ENOENT);
  }
}
