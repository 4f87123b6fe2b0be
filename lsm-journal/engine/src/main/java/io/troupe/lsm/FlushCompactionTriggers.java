package io.troupe.lsm;

/** Callbacks through which the engine requests background work. */
interface FlushCompactionTriggers {
  /** A memtable waits to be flushed. */
  void flush();

  /** The tables or the free space have changed, so a compaction or a file deletion may be due. */
  void compact();

  /** A log segment was taken from the pool, so the next one should be preallocated. */
  void prepare();

  /** Returns the thread that inserts large groups into the memtable during the log sync. */
  default FsyncOverlappingTaskRunner secondThread() {
    return FsyncOverlappingTaskRunner.inline();
  }
}
