package io.troupe.osd.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.replica.ReplicaObjectSummary;
import java.lang.foreign.MemorySegment;
import java.util.Arrays;
import java.util.concurrent.CompletionStage;

/** The steps on a {@link FileDataHandle} that the tests of the store share. */
final class FileDataHandleSteps {
  private FileDataHandleSteps() {}

  static void fill(FileDataHandle f, int object, int at, int length, int value)
      throws ObjectStoreException {
    byte[] data = new byte[length];
    Arrays.fill(data, (byte) value);
    f.write(object, at, MemorySegment.ofArray(data));
  }

  /** Asserts that the commit has completed, and tells the file. */
  static void done(FileDataHandle f, CompletionStage<Void> commit) {
    assertThat(commit.toCompletableFuture()).isCompleted();
    f.committed();
  }

  static ReplicaObjectSummary described(FileDataHandle f) throws ObjectStoreException {
    FileSpaceUsageScan fileUsageScan = new FileSpaceUsageScan(f);
    while (fileUsageScan.step()) {}
    return fileUsageScan.result();
  }
}
