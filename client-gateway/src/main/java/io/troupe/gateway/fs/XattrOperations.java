package io.troupe.gateway.fs;

import static io.troupe.actors.ask.AsyncResultCombinators.failed;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Name;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.actors.volume.XattrMode;
import io.troupe.gateway.backlog.CachingMetadataReader;
import io.troupe.gateway.delegation.DelegationClient;
import io.troupe.gateway.metadata.MetadataRpcClient;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.apache.pekko.actor.typed.ActorRef;

/** Implements the operations of {@link InodeFileSystem} on extended attributes. */
record XattrOperations(
    VolumeId volume, MetadataRpcClient mrc, DelegationClient holder, CachingMetadataReader reads) {

  CompletionStage<Result<byte[]>> get(long inode, Name name) {
    return holder.misses(inode, name, isAcl(name))
        ? failed(Errno.ENODATA)
        : reads.readInode(inode, r -> new VolumeCommand.GetXattr(inode, name, r));
  }

  CompletionStage<Result<List<Name>>> list(long inode) {
    return reads.readInode(inode, r -> new VolumeCommand.ListXattrs(inode, r));
  }

  CompletionStage<Result<Done>> set(long inode, Name name, byte[] value, XattrMode mode) {
    return once(inode, r -> new VolumeCommand.SetXattr(inode, name, value, mode, r));
  }

  CompletionStage<Result<Done>> remove(long inode, Name name) {
    return once(inode, r -> new VolumeCommand.RemoveXattr(inode, name, r));
  }

  private <T> CompletionStage<Result<T>> once(
      long inode, Function<ActorRef<Result<T>>, VolumeCommand.Repeatable> command) {
    return mrc.once(PartitionId.ofInode(volume, inode), mrc.mailbox().memo(), command);
  }

  /** ACLs are the only extended attributes that MRCs interpret. */
  private static boolean isAcl(Name name) {
    return new String(name.bytes(), StandardCharsets.ISO_8859_1).startsWith("system.posix_acl_");
  }
}
