package io.troupe.gateway.fs;

import io.troupe.actors.access.PermissionBits;
import io.troupe.actors.ask.AsyncResultCombinators;
import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.DirectoryEntry;
import io.troupe.actors.fs.FileType;
import io.troupe.actors.fs.Name;
import io.troupe.actors.snapshot.SnapshotInfo;
import io.troupe.actors.volume.DirectoryPage;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.gateway.snapshot.SnapshotCatalog;
import io.troupe.gateway.snapshot.SnapshotDataReader;
import io.troupe.gateway.snapshot.SnapshotFileHandles;
import io.troupe.gateway.snapshot.SnapshotInodeNumbers;
import io.troupe.gateway.snapshot.SnapshotRpcClient;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/**
 * Reads inodes in snapshots. It translates their {@link SnapshotInodeNumbers}, and uses none of the
 * caches of live data.
 *
 * <p>Nobody can delete or patch a file in a snapshot, so this reader shows no privileges: no set-id
 * bits, no file capabilities, and no access to devices. Restores and backups read the recorded
 * values through {@link io.troupe.gateway.snapshot.SnapshotReader}.
 */
record SnapshotInodeReader(
    SnapshotRpcClient rpc,
    SnapshotCatalog catalog,
    SnapshotDataReader data,
    SnapshotFileHandles handles,
    Supplier<FileOpenAuthorizationClient> authorization)
    implements InodeReader {
  private static final int SET_ID_BITS = 06000;
  private static final Name FILE_CAPABILITIES = Name.of("security.capability");

  /** An operation on an inode, by its number in the volume. */
  private interface Operation<T> {
    CompletionStage<Result<T>> run(int snapshot, long inode);
  }

  private <T> CompletionStage<Result<T>> on(long inode, Operation<T> operation) {
    return AsyncResultCombinators.then(
        catalog.numberOf(inode),
        snapshot -> operation.run(snapshot, SnapshotInodeNumbers.inVolume(inode)));
  }

  private static Attributes shown(int snapshot, Attributes a) {
    int hiddenBits =
        switch (a.type()) {
          case REGULAR -> SET_ID_BITS;
          case CHARACTER_DEVICE, BLOCK_DEVICE -> FileType.PERMISSION_MASK;
          case DIRECTORY, SYMLINK, FIFO, SOCKET -> 0;
        };
    return SnapshotInodeNumbers.renumber(
        a.withMode(a.mode() & ~hiddenBits), SnapshotInodeNumbers.inSnapshot(snapshot, a.inode()));
  }

  /**
   * Returns what a snapshot has of a live directory, and makes the resulting inode number usable.
   */
  CompletionStage<Result<Attributes>> enter(int snapshot, long directory) {
    return AsyncResultCombinators.map(
        rpc.<Attributes>readAt(
            snapshot, directory, r -> new VolumeCommand.GetAttributes(directory, r)),
        a -> {
          catalog.bind(snapshot);
          return shown(snapshot, a);
        });
  }

  @Override
  public CompletionStage<Result<Attributes>> lookup(long parent, Name name) {
    return on(
        parent,
        (snapshot, i) ->
            AsyncResultCombinators.map(
                rpc.<Attributes>readAt(snapshot, i, r -> new VolumeCommand.Lookup(i, name, r)),
                a -> shown(snapshot, a)));
  }

  @Override
  public CompletionStage<Result<Attributes>> getAttributes(long inode) {
    return on(inode, this::enter);
  }

  @Override
  public CompletionStage<Result<DirectoryPage>> readDirectory(
      long inode, long afterCookie, int maxEntries) {
    return on(
        inode,
        (snapshot, i) ->
            AsyncResultCombinators.then(
                rpc.<DirectoryPage>readAt(
                    snapshot,
                    i,
                    r ->
                        new VolumeCommand.ReadDirectory(
                            i, afterCookie, Math.max(1, maxEntries), r)),
                page ->
                    page.entries().isEmpty() && !page.last()
                        ? readDirectory(inode, page.next(), maxEntries)
                        : AsyncResultCombinators.ok(shown(snapshot, page))));
  }

  private static DirectoryPage shown(int snapshot, DirectoryPage page) {
    return new DirectoryPage(
        page.entries().stream()
            .map(e -> new DirectoryEntry(e.name(), e.cookie(), shown(snapshot, e.attributes())))
            .toList(),
        SnapshotInodeNumbers.inSnapshot(snapshot, page.parent()),
        page.last(),
        page.next());
  }

  @Override
  public CompletionStage<Result<byte[]>> readLink(long inode) {
    return on(
        inode, (snapshot, i) -> rpc.readAt(snapshot, i, r -> new VolumeCommand.ReadLink(i, r)));
  }

  @Override
  public CompletionStage<Result<byte[]>> getXattr(long inode, Name name) {
    if (name.equals(FILE_CAPABILITIES)) {
      return AsyncResultCombinators.failed(Errno.ENODATA);
    }
    return on(
        inode,
        (snapshot, i) -> rpc.readAt(snapshot, i, r -> new VolumeCommand.GetXattr(i, name, r)));
  }

  @Override
  public CompletionStage<Result<List<Name>>> listXattrs(long inode) {
    return on(
        inode,
        (snapshot, i) ->
            AsyncResultCombinators.map(
                rpc.<List<Name>>readAt(snapshot, i, r -> new VolumeCommand.ListXattrs(i, r)),
                names -> names.stream().filter(name -> !name.equals(FILE_CAPABILITIES)).toList()));
  }

  @Override
  public CompletionStage<Result<Done>> mayOpen(long inode, int uid, int rights) {
    return (rights & PermissionBits.WRITE) != 0
        ? SnapshotRouter.readOnly()
        : on(
            inode,
            (snapshot, i) -> authorization.get().openInSnapshot(rpc.mrc(), snapshot, i, uid));
  }

  @Override
  public CompletionStage<Result<OpenedFile>> open(long inode) {
    return on(
        inode,
        (snapshot, i) ->
            AsyncResultCombinators.then(
                data.describe(snapshot, i),
                layout -> {
                  Attributes a = layout.attributes();
                  return a.isRegular()
                      ? AsyncResultCombinators.ok(
                          new OpenedFile(handles.open(snapshot, a), shown(snapshot, a)))
                      : AsyncResultCombinators.failed(
                          a.isDirectory() ? Errno.EISDIR : Errno.EINVAL, "not a regular file");
                }));
  }

  @Override
  public CompletionStage<Result<Long>> allocatedBytes(Attributes file) {
    return on(
        file.inode(),
        (snapshot, i) -> data.allocatedBytes(snapshot, SnapshotInodeNumbers.renumber(file, i)));
  }

  @Override
  public CompletionStage<Result<String>> describe(long inode) {
    return on(
        inode,
        (snapshot, i) ->
            AsyncResultCombinators.then(
                catalog.refresh(),
                all ->
                    AsyncResultCombinators.then(
                        data.describe(snapshot, i),
                        layout ->
                            new InodeInfoFormatter(rpc.cluster(), rpc.mrc(), rpc.volume())
                                .describeInSnapshot(
                                    layout,
                                    all.stream()
                                        .filter(s -> s.number() == snapshot)
                                        .map(SnapshotInfo::name)
                                        .findAny()
                                        .orElse("removed")))));
  }
}
