package io.troupe.gateway.backlog;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.access.ClientKeyPermissions;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.serialization.KryoSerializer;
import io.troupe.gateway.journal.HolderFileTag;
import io.troupe.gateway.journal.WriteJournal;
import io.troupe.gateway.journal.WriteJournalDirectory;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class WriteBackQueueFileStoreTest {
  private static final VolumeId VOLUME = new VolumeId(new UUID(1, 1));
  private static final VolumeId OTHER = new VolumeId(new UUID(2, 2));

  private static List<BacklogShelf.Entry> abandoned(Path directory, VolumeId volume) {
    return new WriteBackQueueFileStore(directory, volume, KryoSerializer.withoutActorSystem())
        .abandoned(OptionalLong.empty());
  }

  /** Leaves the empty backlog of holder 7, as another process would. */
  private static void leaveBacklog(Path dir, VolumeId volume) throws IOException {
    MemorySegment memory = MemorySegment.ofArray(new long[BacklogFile.BYTES / Long.BYTES]);
    var unused =
        BacklogFile.begin(
            memory,
            new WriteBackQueueFileStore(dir, volume, KryoSerializer.withoutActorSystem()),
            7);
    Files.write(
        dir.resolve("troupe-backlog-" + volume + "-0-1-1-7"),
        memory.toArray(ValueLayout.JAVA_BYTE));
  }

  private static VolumeId idFor(String grant) {
    return WriteBackQueueFileStore.idFor(VOLUME, Optional.of(ClientKeyPermissions.parse(grant)));
  }

  private static String subtreeGrant(long root) {
    return "rw volume:" + VOLUME + ":" + root + ":home";
  }

  @Test
  void anEmptyBacklogNamesItsHolderToTheNextMountOfItsVolume(@TempDir Path dir) throws IOException {
    leaveBacklog(dir, VOLUME);

    assertThat(abandoned(dir, OTHER)).isEmpty();
    List<BacklogShelf.Entry> found = abandoned(dir, VOLUME);

    assertThat(found).extracting(entry -> entry.file().holder()).containsExactly(7L);
    found.getFirst().putBack();
    assertThat(dir).isEmptyDirectory();
  }

  @Test
  void fileNamesIdentifyTheHolderWithoutRevealingItsId(@TempDir Path dir) throws IOException {
    long holder = 0x1234_5678_9abc_def1L;
    var queues = new WriteBackQueueFileStore(dir, VOLUME, KryoSerializer.withoutActorSystem());
    BacklogShelf.Entry queue = queues.begin(0, holder).orElseThrow();
    WriteJournal journal =
        new WriteJournal(new WriteJournalDirectory(dir, VOLUME, 0).create(holder).orElseThrow(), 0);

    try (Stream<Path> files = Files.list(dir)) {
      assertThat(files.map(Path::toString))
          .hasSize(2)
          .noneMatch(name -> name.contains(Long.toHexString(holder)))
          .allMatch(name -> HolderFileTag.matches(name, holder))
          .noneMatch(name -> HolderFileTag.matches(name, 7));
    } finally {
      queue.putBack();
      journal.close();
    }
  }

  @Test
  void aTakeoverRecognizesTheFileNamesOfEarlierReleases() {
    assertThat(HolderFileTag.matches("troupe-backlog-" + VOLUME + "-0-1-1-7f", 0x7f)).isTrue();
  }

  @Test
  void onlyTheSameGrantAdoptsTheBacklogOfARestrictedKey(@TempDir Path dir) throws IOException {
    leaveBacklog(dir, idFor(subtreeGrant(100)));

    assertThat(abandoned(dir, idFor(subtreeGrant(200)))).isEmpty();
    assertThat(abandoned(dir, idFor("rw"))).isEmpty();
    List<BacklogShelf.Entry> found = abandoned(dir, idFor(subtreeGrant(100)));

    assertThat(found).extracting(entry -> entry.file().holder()).containsExactly(7L);
    found.getFirst().putBack();
  }

  @Test
  void aRestrictedKeyDoesNotAdoptAnUnrestrictedBacklog(@TempDir Path dir) throws IOException {
    leaveBacklog(dir, WriteBackQueueFileStore.idFor(VOLUME, Optional.empty()));

    assertThat(abandoned(dir, idFor(subtreeGrant(100)))).isEmpty();
    List<BacklogShelf.Entry> found = abandoned(dir, idFor("rw"));

    assertThat(found).extracting(entry -> entry.file().holder()).containsExactly(7L);
    found.getFirst().putBack();
  }
}
