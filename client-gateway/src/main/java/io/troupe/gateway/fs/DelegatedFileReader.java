package io.troupe.gateway.fs;

import io.troupe.actors.errors.Result;
import io.troupe.gateway.data.OpenInode;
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
record DelegatedFileReader(OpenFileTable files, DelegationClient holder, FileHandleOperations calls)
    implements SequentialReadAhead.Files {
  @Override
  public Optional<SequentialReadAhead.Version> version(long handle) {
    OpenInode open = files.ofHandle(handle);
    return open == null || !open.content().isClean()
        ? Optional.empty()
        : holder
            .attributes(open.file().inode())
            .map(
                attributes ->
                    new SequentialReadAhead.Version(attributes, open.content().writesDone()));
  }

  @Override
  public CompletionStage<Result<Integer>> read(
      long handle, long offset, MemorySegment destination) {
    return calls.read(handle, offset, destination);
  }
}
