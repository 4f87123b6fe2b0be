package io.troupe.backup.mount;

import io.troupe.actors.ask.AsyncResultCombinators;
import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.Caller;
import io.troupe.actors.fs.Name;
import io.troupe.actors.volume.AttributeChange;
import io.troupe.actors.volume.RenameMode;
import io.troupe.actors.volume.XattrMode;
import io.troupe.gateway.fs.InodeFileSystem;
import io.troupe.gateway.fs.OpenedFile;
import java.lang.foreign.MemorySegment;
import java.util.concurrent.CompletionStage;

/** A file system that refuses all changes, and has nothing to flush. */
interface ReadOnlyFileSystem extends InodeFileSystem {
  @Override
  default boolean isReadOnly() {
    return true;
  }

  @Override
  default CompletionStage<Result<Done>> setXattr(
      long inode, Name name, byte[] value, XattrMode mode) {
    return AsyncResultCombinators.failed(Errno.EROFS);
  }

  @Override
  default CompletionStage<Result<Done>> removeXattr(long inode, Name name) {
    return AsyncResultCombinators.failed(Errno.EROFS);
  }

  @Override
  default CompletionStage<Result<OpenedFile>> create(
      long parent, Name name, int mode, Caller caller, boolean exclusive, boolean truncate) {
    return AsyncResultCombinators.failed(Errno.EROFS);
  }

  @Override
  default CompletionStage<Result<Attributes>> makeNode(
      long parent, Name name, int mode, int rdev, Caller caller) {
    return AsyncResultCombinators.failed(Errno.EROFS);
  }

  @Override
  default CompletionStage<Result<Attributes>> makeDirectory(
      long parent, Name name, int mode, Caller caller) {
    return AsyncResultCombinators.failed(Errno.EROFS);
  }

  @Override
  default CompletionStage<Result<Attributes>> makeSymlink(
      long parent, Name name, byte[] target, Caller caller) {
    return AsyncResultCombinators.failed(Errno.EROFS);
  }

  @Override
  default CompletionStage<Result<Attributes>> link(long inode, long newParent, Name newName) {
    return AsyncResultCombinators.failed(Errno.EROFS);
  }

  @Override
  default CompletionStage<Result<Done>> unlink(long parent, Name name) {
    return AsyncResultCombinators.failed(Errno.EROFS);
  }

  @Override
  default CompletionStage<Result<Done>> removeDirectory(long parent, Name name) {
    return AsyncResultCombinators.failed(Errno.EROFS);
  }

  @Override
  default CompletionStage<Result<Done>> rename(
      long parent, Name name, long newParent, Name newName, RenameMode mode) {
    return AsyncResultCombinators.failed(Errno.EROFS);
  }

  @Override
  default CompletionStage<Result<Attributes>> setAttributes(long inode, AttributeChange change) {
    return AsyncResultCombinators.failed(Errno.EROFS);
  }

  @Override
  default CompletionStage<Result<Attributes>> truncate(long inode, long sizeBytes) {
    return AsyncResultCombinators.failed(Errno.EROFS);
  }

  @Override
  default CompletionStage<Result<Integer>> write(
      long handle, long offset, MemorySegment source, boolean clearPrivileges) {
    return AsyncResultCombinators.failed(Errno.EROFS);
  }

  @Override
  default CompletionStage<Result<Long>> append(
      long handle, MemorySegment source, boolean clearPrivileges) {
    return AsyncResultCombinators.failed(Errno.EROFS);
  }

  @Override
  default CompletionStage<Result<Done>> allocate(
      long handle, long offset, long length, boolean keepsSize, boolean clearPrivileges) {
    return AsyncResultCombinators.failed(Errno.EROFS);
  }

  @Override
  default CompletionStage<Result<Done>> punch(
      long handle, long offset, long length, boolean clearPrivileges) {
    return AsyncResultCombinators.failed(Errno.EROFS);
  }

  @Override
  default CompletionStage<Result<Done>> flush(long handle) {
    return AsyncResultCombinators.done();
  }

  @Override
  default CompletionStage<Result<Done>> fsync(long handle) {
    return AsyncResultCombinators.done();
  }

  @Override
  default CompletionStage<Result<Done>> fsyncDirectory(long inode) {
    return AsyncResultCombinators.done();
  }

  @Override
  default CompletionStage<Result<Done>> sync() {
    return AsyncResultCombinators.done();
  }
}
