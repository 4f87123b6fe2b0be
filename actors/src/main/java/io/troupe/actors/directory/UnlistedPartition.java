package io.troupe.actors.directory;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.id.PartitionId;
import java.util.concurrent.CompletionStage;

/** A partition that a cached view lacks. It may have been added since, which only the DIR knows. */
public final class UnlistedPartition {
  private UnlistedPartition() {}

  /**
   * Returns EAGAIN, unless the DIR confirms that the partition does not exist.
   *
   * @param refreshed a view that was requested after the partition's number was seen
   */
  public static <T> CompletionStage<Result<T>> refusal(
      PartitionId partition, CompletionStage<ClusterView> refreshed, Errno ifAbsent) {
    return refreshed.handle(
        (view, failure) ->
            failure == null && view.partition(partition).isEmpty()
                ? Result.failed(ifAbsent, "there is no partition " + partition)
                : Result.failed(
                    Errno.EAGAIN, "waiting for the DIR to list partition " + partition));
  }
}
