package io.troupe.osd.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.troupe.actors.carry.CallerRunsThread;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.fs.ReplicaLocation;
import io.troupe.actors.fs.StripingPolicy;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.replica.ReplicaDescription;
import io.troupe.lsm.Durability;
import io.troupe.lsm.StoreException;
import io.troupe.testkit.Eventually;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.Test;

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

  static ReplicaDescription described(FileDataHandle f) throws ObjectStoreException {
    FileUsageScan fileUsageScan = new FileUsageScan(f);
    while (fileUsageScan.step()) {}
    return fileUsageScan.result();
  }

}
