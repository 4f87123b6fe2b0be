package io.troupe.gateway.fs;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.Name;
import io.troupe.actors.volume.DirectoryPage;
import java.util.List;
import java.util.concurrent.CompletionStage;

/**
 * The reading operations of {@link InodeFileSystem} for one kind of inode; {@link SnapshotRouter}
 * selects the implementation. Confined to the gateway actor.
 */
sealed interface InodeReader
    permits LiveInodeReader, SnapshotsDirectoryReader, SnapshotInodeReader {
  CompletionStage<Result<Attributes>> lookup(long parent, Name name);

  CompletionStage<Result<Attributes>> getAttributes(long inode);

  CompletionStage<Result<DirectoryPage>> readDirectory(
      long inode, long afterCookie, int maxEntries);

  CompletionStage<Result<byte[]>> readLink(long inode);

  CompletionStage<Result<byte[]>> getXattr(long inode, Name name);

  CompletionStage<Result<List<Name>>> listXattrs(long inode);

  CompletionStage<Result<Done>> mayOpen(long inode, int uid, int rights);

  /** Opens a file without truncating it. */
  CompletionStage<Result<OpenedFile>> open(long inode);

  CompletionStage<Result<Long>> allocatedBytes(Attributes file);

  CompletionStage<Result<String>> describe(long inode);
}
