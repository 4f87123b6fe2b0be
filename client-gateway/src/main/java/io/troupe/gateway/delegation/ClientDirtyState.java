package io.troupe.gateway.delegation;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import java.util.List;
import java.util.concurrent.CompletionStage;

/** Gives a {@link DelegationClient} access to its client's open files and write-back queues. */
public interface ClientDirtyState {
  /**
   * Reports the file's size to the MRC if it has changed. Completes whether or not that succeeds.
   */
  CompletionStage<?> handBack(long inode);

  /** Completes when the MRC has all changes now buffered for the partition, or with EIO. */
  CompletionStage<Result<Done>> handOver(int partition);

  /** Returns the partitions that have unflushed changes. */
  List<Integer> behind();

  /** Returns the files that are open or not yet flushed. */
  List<Long> files();

  boolean hasFiles();

  /** Overlays the MRC's attributes with this client's unreported writes. */
  Attributes overlay(Attributes attributes);
}
