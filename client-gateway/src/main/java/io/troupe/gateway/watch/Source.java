package io.troupe.gateway.watch;

import io.troupe.actors.errors.Result;
import io.troupe.actors.notice.Notices;
import io.troupe.actors.volume.DirectoryPage;
import java.util.concurrent.CompletionStage;

/** What a watch asks of a volume. */
public interface Source {
  /** Tells it from others, in cursors. */
  String name();

  int partitions();

  /** See {@link io.troupe.actors.volume.VolumeCommand.Watch}. */
  CompletionStage<Result<Notices>> notices(int partition, long from, boolean waits);

  /** As it is now, whatever the client's consistency. */
  CompletionStage<Result<DirectoryPage>> list(long directory, long afterCookie);
}
