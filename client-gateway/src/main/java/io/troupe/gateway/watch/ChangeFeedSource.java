package io.troupe.gateway.watch;

import io.troupe.actors.errors.Result;
import io.troupe.actors.notice.Notices;
import io.troupe.actors.volume.DirectoryPage;
import java.util.concurrent.CompletionStage;

/** Provides the change notices and directory listings that a watch needs. */
public interface ChangeFeedSource {
  /** Returns the name that identifies the volume in cursors. */
  String name();

  int partitions();

  /** See {@link io.troupe.actors.volume.VolumeCommand.Watch}. */
  CompletionStage<Result<Notices>> notices(int partition, long from, boolean waits);

  /** Lists the current entries, regardless of the client's consistency level. */
  CompletionStage<Result<DirectoryPage>> list(long directory, long afterCookie);
}
