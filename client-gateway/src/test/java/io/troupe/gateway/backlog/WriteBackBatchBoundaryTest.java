package io.troupe.gateway.backlog;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.fs.Caller;
import io.troupe.actors.fs.FileTime;
import io.troupe.actors.fs.Name;
import io.troupe.actors.volume.BufferedMetadataChange;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class WriteBackBatchBoundaryTest {
  /** A capital letter creates a file, and the small letter gives it its size. */
  private static BufferedMetadataChange change(int letter) {
    long inode = Character.toLowerCase(letter);
    return Character.isUpperCase(letter)
        ? new BufferedMetadataChange.Make(
            FileTime.EPOCH,
            1,
            Name.of("f" + inode),
            inode,
            0,
            0,
            Caller.ROOT,
            Optional.empty(),
            Optional.empty())
        : new BufferedMetadataChange.ReportSize(
            FileTime.EPOCH, inode, 0, 1, FileTime.EPOCH, false, Optional.empty());
  }

  @ParameterizedTest
  @CsvSource({
    "AaBb, 1, 4, 4", // all files are whole
    "AaBb, 1, 3, 2", // B waits for its size
    "AaBCbc, 1, 5, 2", // leaving C out would split B
    "AaBx, 1, 3, 3", // x belongs to a file of an earlier batch
    "AaBb, 3, 3, 3", // B was sent before
    "ABaCbc, 1, 5, 5" // every length splits a file
  })
  void aBatchHasTheCreateAndTheSizeOfAFileOrNeither(String queue, int least, int most, int length) {
    List<BufferedMetadataChange> changes =
        queue.chars().mapToObj(WriteBackBatchBoundaryTest::change).toList();

    assertThat(WriteBackBatchBoundary.length(changes, least, most)).isEqualTo(length);
  }
}
