package io.troupe.sharding.group;

import io.troupe.actors.id.MasterEpoch;
import io.troupe.lsm.WriteBatch;
import io.troupe.lsm.pekko.CommitRoute;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** Routes the writes of persistent entities to a group's log. */
public final class ReplicatedLogCommitRoute implements CommitRoute {
  private final ReplicationGroupHandle group;

  /** The epoch at the route's creation, used for writes that name none. */
  private final MasterEpoch defaultEpoch;

  /**
   * Creates a route. Each write needs a new one, created before the reads on which the write is
   * based.
   */
  ReplicatedLogCommitRoute(ReplicationGroupHandle group) {
    this.group = group;
    this.defaultEpoch = group.mastership().epoch();
  }

  @Override
  public CompletionStage<Long> commit(WriteBatch batch) {
    return group.propose(batch, defaultEpoch);
  }

  @Override
  public CompletionStage<Long> commit(WriteBatch batch, long epoch) {
    return group.propose(batch, new MasterEpoch(epoch));
  }

  /** Returns a route that fails every commit. */
  public static CommitRoute closed(String why) {
    return new CommitRoute() {
      @Override
      public CompletionStage<Long> commit(WriteBatch batch) {
        return CompletableFuture.failedFuture(new IllegalStateException(why));
      }

      @Override
      public CompletionStage<Long> commit(WriteBatch batch, long epoch) {
        return commit(batch);
      }
    };
  }
}
