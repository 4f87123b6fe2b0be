package io.troupe.gateway.opens;

import java.util.List;
import java.util.concurrent.CompletableFuture;

/** The files of one directory that one request opens ahead. */
final class SpeculativeOpenBatch {
  final long directory;
  final List<SpeculativeOpen> files;

  /** The subdirectories that a recursive walk is likely to visit along with these files. */
  final List<Long> subdirectories;

  /** Completes when every file has the MRC's answer. */
  final CompletableFuture<Void> answered = new CompletableFuture<>();

  // Whether a program has opened, and read, one of the files. FUSE threads check the latter.
  boolean isOpened;
  volatile boolean isRead;

  /** Whether the content was prefetched for the sake of a parent directory. */
  boolean isFetchedAhead;

  SpeculativeOpenBatch(long directory, List<Long> inodes, List<Long> subdirectories) {
    this.directory = directory;
    this.files = inodes.stream().map(inode -> new SpeculativeOpen(inode, this)).toList();
    this.subdirectories = subdirectories;
  }
}
