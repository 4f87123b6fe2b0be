package io.troupe.mrc.volume;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;

/** Whether a partition accepts changes that need disk space. {@code THERE} means that it does. */
enum DiskSpaceStatus {
  THERE,
  /** The local disk is full, but another MRC with free space is about to take over. */
  SOON,
  NONE;

  /** Returns the error for a change that needs space: EAGAIN or ENOSPC. */
  <T> Result<T> refusal() {
    return this == SOON
        ? Result.failed(
            Errno.EAGAIN,
            "this MRC's disk is full; another MRC is taking over the metadata partition")
        : Result.failed(Errno.ENOSPC, "the MRC's disk is full");
  }
}
