package io.troupe.bench.age;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.troupe.bench.report.DataMismatchException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Arrays;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs the workload on a local directory, and shows that the comparison finds each kind of harm.
 */
final class TreeModelTest {
  private static final String NAME = FileWorkload.COPIES + "/file";
  private static final int SIZE = TreeModel.CHUNK_BYTES + 13;

  @TempDir Path root;
  private FileWorkload workload;

  @BeforeEach
  void writeAFile() throws IOException {
    workload = new FileWorkload(root, 1);
    workload.write(NAME, 0, SIZE);
    workload.model().verify(root);
  }

  private void assertDiffers(TreeModel model, String message) {
    assertThatThrownBy(() -> model.verify(root))
        .isInstanceOf(DataMismatchException.class)
        .hasMessageContaining(message);
  }

  @Test
  void followsAllOperations() throws IOException {
    for (int i = 0; i < 40; i++) {
      workload.grow();
      workload.churn();
      workload.deleteShare(0.1);
    }

    assertThat(workload.model().files()).isNotEmpty();
    workload.model().verify(root);
  }

  @Test
  void findsOneWrongBit() throws IOException {
    byte[] bytes = Files.readAllBytes(root.resolve(NAME));
    bytes[SIZE - 1] ^= 1;
    Files.write(root.resolve(NAME), bytes);

    assertDiffers(workload.model(), "at byte " + (SIZE - 1));
  }

  @Test
  void findsAWrongSize() throws IOException {
    Files.write(root.resolve(NAME), new byte[1], StandardOpenOption.APPEND);

    assertDiffers(workload.model(), "bytes instead of " + SIZE);
  }

  @Test
  void findsAMissingFile() throws IOException {
    Files.delete(root.resolve(NAME));

    assertDiffers(workload.model(), "is missing");
  }

  @Test
  void findsADeletedFileThatHasReturned() throws IOException {
    workload.delete(NAME);
    Files.createFile(root.resolve(NAME));

    assertDiffers(workload.model(), "unexpected files: [" + NAME);
  }

  @Test
  void findsALaterWriteInASnapshot() throws IOException {
    TreeModel snapshot = workload.snapshot();
    workload.write(NAME, 4099, 21);

    workload.model().verify(root);
    assertDiffers(snapshot, "at byte 4099");
  }

  @Test
  void expectsZerosWhereATruncatedFileGrowsAgain() {
    FileContent whole = FileContent.EMPTY.written(new FileContent.Extent(0, 100, 1));

    assertThat(whole.truncated(37).truncated(100).bytes(3, 100))
        .isEqualTo(Arrays.copyOf(Arrays.copyOfRange(whole.bytes(0, 100), 3, 37), 97));
  }

  @Test
  void acceptsNoErrorButAFullDisk() throws IOException {
    Files.createSymbolicLink(root.resolve("full"), Path.of("/dev/full"));

    assertThat(workload.write("full", 0, 1)).isFalse();
    assertThatThrownBy(() -> workload.write("absent/file", 0, 1))
        .hasMessageContaining("cannot write absent/file");
    workload.model().verify(root);
  }
}
