package io.troupe.gateway.fs;

import static io.troupe.actors.ask.AsyncResultCombinators.done;

import io.troupe.actors.access.PermissionBits;
import io.troupe.actors.audit.AuditEntry;
import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Result;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.gateway.io.HeldCapabilities;
import io.troupe.gateway.metadata.MetadataRpcClient;
import io.troupe.gateway.rpc.ClusterRpcClient;
import java.util.OptionalInt;
import java.util.concurrent.CompletionStage;

/**
 * Reports each open and its user to the cluster, if a gate must authorize it or the volume has an
 * audit log.
 */
record FileOpenAuthorizationClient(
    VolumeId volume,
    ClusterRpcClient cluster,
    MetadataRpcClient mrc,
    HeldCapabilities capabilities) {
  private static final CompletionStage<Result<Done>> ALLOWED = done();

  CompletionStage<Result<Done>> open(long inode, int uid, int rights) {
    if (!mrc.isWatched(volume)) {
      return ALLOWED;
    }
    FileId file = new FileId(volume, inode);
    return cluster.grant().isPresent()
        ? mrc.about(inode)
            .behindDeferred(
                file.partition(),
                () ->
                    mrc.whileUnanswered(
                        () ->
                            mrc.mailbox()
                                .pipeIn(capabilities.open(file, OptionalInt.of(uid), rights))))
        : mrc.about(inode)
            .ask(
                file.partition(),
                r ->
                    new VolumeCommand.Audit(
                        AuditEntry.ofUse(
                            MetadataRpcClient.requester(OptionalInt.of(uid)), inode, rights),
                        r));
  }

  /**
   * Reports an open for reading in a snapshot.
   *
   * @param direct a client that does not wait for metadata write-back
   */
  CompletionStage<Result<Done>> openInSnapshot(
      MetadataRpcClient direct, int snapshot, long inode, int uid) {
    if (!direct.isWatched(volume)) {
      return ALLOWED;
    }
    FileId file = new FileId(volume, inode);
    if (cluster.grant().isPresent()) {
      return direct.whileUnanswered(
          () ->
              direct
                  .mailbox()
                  .pipeIn(capabilities.openInSnapshot(file, OptionalInt.of(uid), snapshot)));
    }
    AuditEntry entry =
        AuditEntry.ofUse(
                MetadataRpcClient.requester(OptionalInt.of(uid)), inode, PermissionBits.READ)
            .noting("snapshot=" + snapshot);
    return direct.ask(file.partition(), r -> new VolumeCommand.Audit(entry, r));
  }
}
