package io.troupe.backup;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.Caller;
import io.troupe.actors.fs.Name;
import io.troupe.actors.volume.RenameMode;
import io.troupe.gateway.fs.InodeFileSystem;
import io.troupe.gateway.fs.OpenedFile;
import io.troupe.gateway.fs.VolumeStatistics;
import java.lang.foreign.MemorySegment;
import java.util.List;
import java.util.concurrent.CompletionStage;

/** Rejects the calls that the restores of the tests do not make. */
interface RestoreOnlyFileSystem extends InodeFileSystem {
  @Override
  default CompletionStage<Result<byte[]>> readLink(long inode) {
    throw new UnsupportedOperationException();
  }

  @Override
  default CompletionStage<Result<List<Name>>> listXattrs(long inode) {
    throw new UnsupportedOperationException();
  }

  @Override
  default CompletionStage<Result<Attributes>> makeNode(
      long parent, Name name, int mode, int rdev, Caller caller) {
    throw new UnsupportedOperationException();
  }

  @Override
  default CompletionStage<Result<Done>> rename(
      long parent, Name name, long newParent, Name newName, RenameMode mode) {
    throw new UnsupportedOperationException();
  }

  @Override
  default CompletionStage<Result<OpenedFile>> open(long inode, boolean truncate) {
    throw new UnsupportedOperationException();
  }

  @Override
  default CompletionStage<Result<Integer>> read(
      long handle, long offset, MemorySegment destination) {
    throw new UnsupportedOperationException();
  }

  @Override
  default CompletionStage<Result<Long>> append(
      long handle, MemorySegment source, boolean clearPrivileges) {
    throw new UnsupportedOperationException();
  }

  @Override
  default CompletionStage<Result<Done>> flush(long handle) {
    throw new UnsupportedOperationException();
  }

  @Override
  default CompletionStage<Result<Done>> fsync(long handle) {
    throw new UnsupportedOperationException();
  }

  @Override
  default CompletionStage<Result<Done>> fsyncDirectory(long inode) {
    throw new UnsupportedOperationException();
  }

  @Override
  default CompletionStage<Result<Done>> allocate(
      long handle, long offset, long length, boolean keepsSize, boolean clearPrivileges) {
    throw new UnsupportedOperationException();
  }

  @Override
  default CompletionStage<Result<Done>> punch(
      long handle, long offset, long length, boolean clearPrivileges) {
    throw new UnsupportedOperationException();
  }

  @Override
  default CompletionStage<Result<Long>> seek(long handle, long offset, boolean hole) {
    throw new UnsupportedOperationException();
  }

  @Override
  default CompletionStage<Result<Long>> allocatedBytes(Attributes file) {
    throw new UnsupportedOperationException();
  }

  @Override
  default CompletionStage<Result<VolumeStatistics>> statistics() {
    throw new UnsupportedOperationException();
  }

  @Override
  default CompletionStage<Result<String>> describe(long inode) {
    throw new UnsupportedOperationException();
  }
}
