package io.troupe.gateway.fs;

import io.troupe.actors.ask.AsyncResultCombinators;
import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.Name;
import io.troupe.actors.id.FileId;
import io.troupe.actors.volume.DirectoryPage;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.gateway.data.OpenInode;
import java.util.List;
import java.util.concurrent.CompletionStage;

/** Reads the current state of inodes, including this client's buffered changes. */
record LiveInodeReader(ClientVolumeComponents parts) implements InodeReader {
  @Override
  public CompletionStage<Result<Attributes>> lookup(long parent, Name name) {
    return parts.refusals.onInode(parent, () -> parts.attributes.lookup(parent, name));
  }

  @Override
  public CompletionStage<Result<Attributes>> getAttributes(long inode) {
    return parts.refusals.onInode(inode, () -> parts.attributes.get(inode));
  }

  @Override
  public CompletionStage<Result<DirectoryPage>> readDirectory(
      long inode, long afterCookie, int maxEntries) {
    CompletionStage<Result<DirectoryPage>> page =
        parts.refusals.onInode(
            inode, () -> parts.names.readDirectory(inode, afterCookie, maxEntries));
    return afterCookie > 0
        ? page
        : page.whenComplete((first, failure) -> parts.prefetch.listed(inode));
  }

  @Override
  public CompletionStage<Result<byte[]>> readLink(long inode) {
    return parts.reads.readInode(inode, r -> new VolumeCommand.ReadLink(inode, r));
  }

  @Override
  public CompletionStage<Result<byte[]>> getXattr(long inode, Name name) {
    return parts.xattrs.get(inode, name);
  }

  @Override
  public CompletionStage<Result<List<Name>>> listXattrs(long inode) {
    return parts.xattrs.list(inode);
  }

  @Override
  public CompletionStage<Result<Done>> mayOpen(long inode, int uid, int rights) {
    return parts.openAuthorizationClient.open(inode, uid, rights);
  }

  @Override
  public CompletionStage<Result<OpenedFile>> open(long inode) {
    return parts.refusals.onInode(
        inode,
        () ->
            AsyncResultCombinators.map(
                parts.speculativeFileOpener.open(inode),
                o -> new OpenedFile(o.handle(), o.attributes())));
  }

  @Override
  public CompletionStage<Result<Long>> allocatedBytes(Attributes file) {
    OpenInode open = parts.files.ofInode(file.inode());
    return open != null && open.content().hasBufferedWrites()
        ? AsyncResultCombinators.failed(
            Errno.EAGAIN,
            "the allocated size is unknown until the file's buffered writes reach the OSDs")
        : parts.space.allocatedBytes(new FileId(parts.volume, file.inode()), file);
  }

  @Override
  public CompletionStage<Result<String>> describe(long inode) {
    return new InodeInfoFormatter(parts.cluster, parts.mrc, parts.volume).describe(inode);
  }
}
