package io.troupe.gateway.backlog;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Result;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.session.SessionEvent;
import java.util.Collection;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import org.apache.pekko.actor.typed.ActorRef;

/** Who keeps count of what the MRC knows to be open. */
public interface NewOpens {
  /** For whom files are open. */
  ActorRef<SessionEvent> session();

  /** Before the MRC is asked to count an open; what it returns is told whether it has. */
  Consumer<Boolean> counting(long inode);

  /** Completes when the OSDs have the buffered writes of those files, or with EIO. */
  default CompletionStage<Result<Done>> dataSent(Collection<Long> inodes) {
    return CompletableFuture.completedFuture(Result.ok(Done.DONE));
  }

  /** Gives one back that was counted. */
  void close(long inode);

  /** Tells of those that were given back: what nobody has open goes faster. */
  void tellCloses(PartitionId partition);
}
