package io.troupe.gateway.journal;

import static java.lang.foreign.ValueLayout.JAVA_BYTE;
import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.id.FileId;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.stream.ObjectExtent;
import io.troupe.actors.stream.ObjectRequest;
import io.troupe.actors.stream.ObjectTarget;
import io.troupe.gateway.journal.WriteJournalEntry.State;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Arrays;
import java.util.List;
import java.util.OptionalLong;
import java.util.Random;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A journal in a real file, and what the next process finds in it. */
final class WriteJournalTest {
  private static final VolumeId VOLUME = new VolumeId(new UUID(0, 1));
  private static final OsdId OSD = new OsdId(new UUID(1, 2));
  private static final int MIB = 1 << 20;

  @TempDir Path directory;
  private WriteJournal journal = new WriteJournal(new VolatileJournalFile(), 0);

  @BeforeEach
  void create() {
    journal = new WriteJournal(store().create(7).orElseThrow(), 12 * MIB);
  }

  private WriteJournalDirectory store() {
    return new WriteJournalDirectory(directory, VOLUME);
  }

  private static byte[] bytes(int length) {
    byte[] bytes = new byte[length];
    new Random(length).nextBytes(bytes);
    return bytes;
  }

  private static ObjectRequest request(int offset, int length) {
    return new ObjectRequest.Write(
        ObjectTarget.live(new FileId(VOLUME, 9), 4, 5), new ObjectExtent(3, offset, length));
  }

  private WriteJournalEntry buffered(int length) {
    WriteJournalEntry entry = journal.allocate(length).orElseThrow();
    entry.append(MemorySegment.ofArray(bytes(length)));
    entry.setRequest(OSD, request(100, length));
    entry.setState(State.BUFFERED);
    return entry;
  }

  private Path file() throws IOException {
    try (Stream<Path> files = Files.list(directory)) {
      return files.findFirst().orElseThrow();
    }
  }

  /** Gives the file the name of another process. */
  private Path abandon() throws IOException {
    journal.close();
    return Files.move(file(), directory.resolve("troupe-writes-" + VOLUME + "-0-0-7"));
  }

  private List<WriteJournalEntry> recover() {
    return store().abandoned(OptionalLong.empty()).stream()
        .flatMap(file -> WriteJournal.recover(file).entries().stream())
        .toList();
  }

  @Test
  void theNextProcessFindsTheEntriesThatWereNotFreed() throws IOException {
    buffered(10).free();
    buffered(5000).acknowledged(11, 13, 12);
    journal.allocate(10).orElseThrow().append(MemorySegment.ofArray(bytes(10)));
    abandon();

    List<WriteJournalEntry> found = recover();

    assertThat(found).hasSize(1);
    WriteJournalEntry entry = found.getFirst();
    assertThat(entry.state()).isEqualTo(State.ACKNOWLEDGED);
    assertThat(entry.osd()).isEqualTo(OSD);
    assertThat(entry.request(VOLUME)).isEqualTo(request(100, 5000));
    assertThat(entry.incarnation()).isEqualTo(11);
    assertThat(entry.ranks()).isEqualTo(new ObjectRequest.Rewrite(13, 12, false));
    assertThat(entry.data().toArray(JAVA_BYTE)).isEqualTo(bytes(5000));
    entry.free();
    assertThat(directory).isEmptyDirectory();
  }

  @Test
  void theHalvesOfASplitEntryCoverItsRange() throws IOException {
    buffered(20_000).split();
    abandon();

    List<WriteJournalEntry> found = recover();

    assertThat(found)
        .extracting(entry -> entry.request(VOLUME))
        .containsExactly(request(100, 8192), request(8292, 11_808));
    assertThat(found.getLast().data().toArray(JAVA_BYTE))
        .isEqualTo(Arrays.copyOfRange(bytes(20_000), 8192, 20_000));
  }

  @Test
  void theJournalOfALiveProcessIsNotRecovered() {
    buffered(10);

    assertThat(recover()).isEmpty();
    assertThat(directory).isNotEmptyDirectory();
  }

  @Test
  void theJournalOfAnotherVolumeIsDeletedOnlyIfItIsEmpty() throws IOException {
    WriteJournalDirectory other =
        new WriteJournalDirectory(directory, new VolumeId(new UUID(0, 2)));
    buffered(10);
    Path file = abandon();

    assertThat(other.abandoned(OptionalLong.empty())).isEmpty();
    assertThat(file).exists();

    Files.write(file, Arrays.copyOf(Files.readAllBytes(file), MappedJournalFile.HEADER_BYTES));
    assertThat(other.abandoned(OptionalLong.empty())).isEmpty();
    assertThat(file).doesNotExist();
  }

  @Test
  void aJournalFromBeforeARebootIsDropped() throws IOException {
    buffered(10);
    byte[] formatAndAnotherBoot = {0, 0, 0, 0, 0, 0, 0, 1, 1, 2, 3, 4, 5, 6, 7, 8};
    Files.write(abandon(), formatAndAnotherBoot, StandardOpenOption.WRITE);

    assertThat(recover()).isEmpty();
    assertThat(directory).isEmptyDirectory();
  }

  @Test
  void doesNotGrowIntoTheReservedSpaceOfItsFileSystem() throws IOException {
    long all = Files.getFileStore(directory).getTotalSpace();
    JournalFile file = new WriteJournalDirectory(directory, VOLUME, all).create(8).orElseThrow();
    WriteJournal squeezed = new WriteJournal(file, 12 * MIB);

    assertThat(squeezed.allocate(1)).isEmpty();
    assertThat(journal.allocate(1)).isPresent();
    squeezed.close();
  }

  @Test
  void growsToItsLimitAndShrinksWhenIdle() throws IOException {
    List<WriteJournalEntry> entries = Stream.generate(() -> buffered(MIB)).limit(12).toList();
    assertThat(journal.allocate(1)).isEmpty();
    long full = Files.size(file());

    entries.forEach(WriteJournalEntry::free);
    journal.trim();
    journal.trim();

    assertThat(Files.size(file())).isEqualTo(full - 4L * WriteJournal.SLAB_BYTES);
    assertThat(Stream.generate(() -> buffered(MIB)).limit(12).toList()).hasSize(12);
  }
}
