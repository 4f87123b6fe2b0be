package io.troupe.gateway.fs;

import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.gateway.delegation.DelegationClient;
import io.troupe.gateway.opens.OpenFileTable;
import io.troupe.gateway.opens.SequentialReadAhead;
import java.lang.foreign.MemorySegment;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

/**
 * Lets the {@link SequentialReadAhead} read the open files whose attributes the client holds under
 * a delegation.
 */
record DelegatedFileReader(
    OpenFileTable files,
    DelegationClient holder,
    CachedReadCoherence coherence,
    FileHandleOperations calls)
    implements SequentialReadAhead.Files {
  @Override
  public Optional<Object> stamp(long handle) {
    return Optional.ofNullable(files.ofHandle(handle)).flatMap(coherence::delegatedStamp);
  }

  @Override
  public long sizeBytes(long handle) {
    return Optional.ofNullable(files.ofHandle(handle))
        .flatMap(open -> holder.attributes(open.file().inode()))
        .map(Attributes::sizeBytes)
        .orElse(0L);
  }

  @Override
  public CompletionStage<Result<Integer>> read(
      long handle, long offset, MemorySegment destination) {
    return calls.read(handle, offset, destination);
  }
}
