package io.troupe.gateway.fs;

import static io.troupe.actors.ask.AsyncResultCombinators.failed;
import static io.troupe.actors.ask.AsyncResultCombinators.ok;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Acl;
import io.troupe.actors.fs.Name;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.gateway.backlog.CachingMetadataReader;
import io.troupe.gateway.delegation.DelegationClient;
import io.troupe.gateway.metadata.MetadataRpcClient;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

/** Reads and removes extended attributes. */
record XattrOperations(
    VolumeId volume, MetadataRpcClient mrc, DelegationClient holder, CachingMetadataReader reads) {

  CompletionStage<Result<byte[]>> get(long inode, Name name) {
    return holder.misses(inode, name, Acl.isAclXattr(name))
        ? failed(Errno.ENODATA)
        : reads.readInode(inode, r -> new VolumeCommand.GetXattr(inode, name, r));
  }

  CompletionStage<Result<List<Name>>> list(long inode) {
    Optional<List<Name>> known = holder.xattrNames(inode);
    return known.isPresent()
        ? ok(known.get())
        : reads.readInode(inode, r -> new VolumeCommand.ListXattrs(inode, r));
  }

  CompletionStage<Result<Done>> remove(long inode, Name name) {
    if (Acl.isAclXattr(name) && holder.isClaimed(inode) && holder.misses(inode, name, true)) {
      return ok(Done.DONE); // the MRC would change nothing either
    }
    return mrc.once(
        PartitionId.ofInode(volume, inode),
        mrc.mailbox().memo(),
        r -> new VolumeCommand.RemoveXattr(inode, name, r));
  }
}
