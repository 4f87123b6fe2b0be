package io.troupe.actors.trash;

import io.troupe.actors.access.InodePermissions;
import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import java.time.Duration;
import java.util.List;
import org.apache.pekko.actor.typed.ActorRef;

/**
 * The requests about a partition's trash, except for a user's changes, which are {@link
 * io.troupe.actors.volume.VolumeCommand.TrashChange}s. All are idempotent, and need {@link
 * io.troupe.actors.directory.ClusterFeature#TRASH}.
 */
public sealed interface TrashRequest {
  /** Keeps every time of the trash far from overflow. */
  Duration MAX_RETENTION = Duration.ofDays(3_650);

  int MAX_PAGE = 256;

  ActorRef<? extends Result<?>> replyTo();

  /**
   * Sets how long the trash keeps its contents, including the present ones; zero turns it off. The
   * first partition replies when all partitions have stored the setting.
   */
  record SetRetention(Duration retention, ActorRef<Result<Done>> replyTo) implements TrashRequest {}

  record GetUsage(ActorRef<Result<TrashUsage>> replyTo) implements TrashRequest {}

  /**
   * Lists the names that were removed from a directory, which may itself be in the trash.
   *
   * @param beforeMicros {@link Long#MAX_VALUE} to start
   * @param maxEntries 1 to {@link #MAX_PAGE}
   */
  record ListEntries(
      long directory, long beforeMicros, int maxEntries, ActorRef<Result<TrashPage>> replyTo)
      implements TrashRequest {}

  /** Between partitions: gets the attributes of those inodes that can be restored. */
  record Describe(List<Long> inodes, ActorRef<Result<List<Attributes>>> replyTo)
      implements TrashRequest {
    public Describe {
      inodes = List.copyOf(inodes);
    }
  }

  /**
   * Between partitions: deletes an inode that is in the trash, because its entry in that directory
   * was purged.
   */
  record PurgeInode(long inode, long directory, ActorRef<Result<Done>> replyTo)
      implements TrashRequest {}

  /** For the request authorizer: gets the permissions of an inode that is live or in the trash. */
  record GetProtection(long inode, ActorRef<Result<InodePermissions>> replyTo)
      implements TrashRequest {}
}
