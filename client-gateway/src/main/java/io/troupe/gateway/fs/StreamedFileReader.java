package io.troupe.gateway.fs;

import static io.troupe.gateway.snapshot.SnapshotFileHandles.isSnapshotHandle;

import io.troupe.actors.errors.Result;
import io.troupe.gateway.opens.OpenFileTable;
import io.troupe.gateway.opens.SequentialReadAhead;
import io.troupe.gateway.snapshot.SnapshotFileHandles;
import java.lang.foreign.MemorySegment;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

/** Lets the {@link SequentialReadAhead} read live files and snapshots' files for Java streams. */
record StreamedFileReader(
    OpenFileTable files,
    SnapshotFileHandles snapshots,
    CachedReadCoherence coherence,
    FileHandleOperations calls)
    implements SequentialReadAhead.Files {
  @Override
  public Optional<Object> stamp(long handle) {
    return isSnapshotHandle(handle)
        ? Optional.of(handle)
        : Optional.ofNullable(files.ofHandle(handle)).flatMap(coherence::streamStamp);
  }

  @Override
  public long sizeBytes(long handle) {
    return isSnapshotHandle(handle)
        ? snapshots.sizeBytes(handle)
        : Optional.ofNullable(files.ofHandle(handle)).map(o -> o.content().sizeBytes()).orElse(0L);
  }

  @Override
  public CompletionStage<Result<Integer>> read(
      long handle, long offset, MemorySegment destination) {
    return isSnapshotHandle(handle)
        ? snapshots.read(handle, offset, destination)
        : calls.read(handle, offset, destination);
  }
}
