package io.troupe.gateway.fs;

import static io.troupe.actors.ask.AsyncResultCombinators.failed;
import static io.troupe.actors.ask.AsyncResultCombinators.ok;
import static io.troupe.actors.ask.AsyncResultCombinators.then;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.replica.ReplicaCommand;
import io.troupe.actors.replica.ReplicaExtents;
import io.troupe.actors.volume.AttributesAndLayout;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.gateway.io.RetryExecutor;
import io.troupe.gateway.metadata.MetadataRpcClient;
import io.troupe.gateway.rpc.ClusterRpcClient;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.function.Predicate;

/** Asks a file's OSDs, one at a time, to read and verify all replicas of its data. */
record FileScrubClient(
    ClusterRpcClient cluster,
    MetadataRpcClient mrc,
    VolumeId volume,
    RetryExecutor retry,
    Predicate<OsdId> isAlive) {
  /** Reading a few MiB of each replica may take seconds on busy disks. */
  private static final Duration RESEND_INTERVAL = Duration.ofSeconds(20);

  CompletionStage<Result<CheckedContent>> check(long inode) {
    CompletionStage<Result<AttributesAndLayout>> s =
        mrc.read(PartitionId.ofInode(volume, inode), r -> new VolumeCommand.Describe(inode, r));
    FileId file = new FileId(volume, inode);
    return then(
        s,
        d ->
            checkRemaining(
                file, d.xlocs().map(x -> x.osds()).orElse(List.of()), 0, CheckedContent.NOTHING));
  }

  private CompletionStage<Result<CheckedContent>> checkRemaining(
      FileId file, List<OsdId> osds, long fromObject, CheckedContent total) {
    if (osds.isEmpty()) {
      return ok(total);
    }
    OsdId osd = osds.getFirst();
    CompletionStage<Result<ReplicaExtents>> answer =
        retry.untilOneIsAnswered(
            waited -> RESEND_INTERVAL,
            () -> isAlive.test(osd),
            remaining ->
                cluster.askReplica(
                    osd,
                    file,
                    r -> new ReplicaCommand.FindExtents(fromObject, r, true, true),
                    remaining));
    return then(
        answer,
        e -> {
          if (!e.checked()) {
            return failed(
                Errno.EOPNOTSUPP,
                "OSD "
                    + osd
                    + " runs an earlier version of Troupe that cannot verify files; upgrade it");
          }
          CheckedContent all =
              total.and(new CheckedContent(e.bytes(), e.mended(), e.damaged(), e.notCompared()));
          return e.nextObject() == Long.MAX_VALUE
              ? checkRemaining(file, osds.subList(1, osds.size()), 0, all)
              : checkRemaining(file, osds, e.nextObject(), all);
        });
  }
}
