package io.troupe.node.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.id.VolumeId;
import io.troupe.actors.serialization.KryoSerializer;
import io.troupe.gateway.backlog.BacklogShelf;
import io.troupe.gateway.backlog.WriteBackQueueFileStore;
import io.troupe.gateway.journal.JournalFile;
import io.troupe.gateway.journal.JournalStore;
import io.troupe.gateway.journal.WriteJournalDirectory;
import java.io.IOException;
import java.lang.foreign.ValueLayout;
import java.nio.file.Path;
import java.util.List;
import java.util.OptionalLong;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class MountBufferFilesTest {
  private static final VolumeId VOLUME = new VolumeId(new UUID(1, 1));
  private static final OptionalLong NO_DEAD_HOLDER = OptionalLong.empty();

  @TempDir Path dir;

  @Test
  void theNextMountOfThisProcessFindsTheJournalAfterEachEviction() throws IOException {
    var files = new MountBufferFiles(dir);
    JournalStore store = files.trackJournals(new WriteJournalDirectory(dir, VOLUME, 0));
    JournalFile first = store.create(7).orElseThrow();
    first.addSlab().orElseThrow().set(ValueLayout.JAVA_BYTE, 0, (byte) 42);
    assertThat(store.abandoned(NO_DEAD_HOLDER)).isEmpty();

    files.abandon();
    assertThat(store.abandoned(NO_DEAD_HOLDER)).hasSize(1);
    files.abandon();

    JournalFile found = store.abandoned(NO_DEAD_HOLDER).getFirst();
    assertThat(found.existingSlabs().getFirst().get(ValueLayout.JAVA_BYTE, 0)).isEqualTo((byte) 42);
    found.close(true);
    assertThat(dir).isEmptyDirectory();
  }

  @Test
  void theNextMountOfThisProcessFindsEvenAnEmptyQueue() throws IOException {
    var files = new MountBufferFiles(dir);
    BacklogShelf store =
        files.trackQueues(
            new WriteBackQueueFileStore(dir, VOLUME, KryoSerializer.withoutActorSystem()));
    assertThat(store.begin(0, 7)).isPresent();
    assertThat(store.abandoned(NO_DEAD_HOLDER)).isEmpty();

    files.abandon();

    List<BacklogShelf.Entry> found = store.abandoned(NO_DEAD_HOLDER);
    assertThat(found).hasSize(1);
    found.getFirst().putBack();
    assertThat(dir).isEmptyDirectory();
  }
}
