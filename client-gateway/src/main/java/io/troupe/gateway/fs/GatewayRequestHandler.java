package io.troupe.gateway.fs;

import static io.troupe.actors.ask.AsyncResultCombinators.done;
import static io.troupe.actors.ask.AsyncResultCombinators.failed;
import static io.troupe.actors.ask.AsyncResultCombinators.map;

import io.troupe.actors.ask.AsyncResultCombinators;
import io.troupe.actors.directory.DirServiceCommand;
import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.file.FileCommand;
import io.troupe.actors.file.ReplicasStatus;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.volume.AttributesAndLayout;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.actors.volume.VolumeFeature;
import io.troupe.gateway.actor.AdminRequest;
import io.troupe.gateway.locks.ClientLocks;
import io.troupe.gateway.opens.FileOpener;
import io.troupe.gateway.snapshot.SnapshotFileHandles;
import io.troupe.gateway.snapshot.SnapshotInodeNumbers;
import io.troupe.gateway.succession.IdempotencyRecord;
import io.troupe.gateway.watch.Feeds;
import java.lang.foreign.MemorySegment;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/**
 * Passes each {@link GatewayRequest} through its guards to the component that serves it. Confined
 * to the gateway actor.
 */
record GatewayRequestHandler(
    ClientVolumeComponents parts, SnapshotRouter router, OpenVolumeLifecycle lifecycle)
    implements VolumeGatewayActor.Handler {
  @Override
  public <T> CompletionStage<Result<T>> start(GatewayRequest<T> request) {
    CompletionStage<?> reply =
        switch (request) {
          case GatewayRequest.InodeRead<?> r -> readInode(r);
          case GatewayRequest.InodeChange<?> r -> changeInode(r);
          case GatewayRequest.DataRead<?> r -> readData(r);
          case GatewayRequest.DataChange<?> r -> changeData(r);
          case GatewayRequest.Sync r -> sync(r);
          case GatewayRequest.Control<?> r -> control(r);
          case GatewayRequest.Locking<?> r -> lock(parts.locks, r);
        };
    parts.activity.count(request, reply);
    return typed(reply);
  }

  @Override
  public CompletionStage<?> administer(AdminRequest request) {
    return switch (request) {
      case AdminRequest.EnableQuotas c ->
          VolumeFeatureSwitch.change(parts.cluster, c.volumeName(), VolumeFeature.QUOTAS, true);
      case AdminRequest.PollFeed c ->
          new Feeds(parts.volume, parts.cluster, parts.mrc)
              .notices(c.partition(), c.from(), c.waits());
      case AdminRequest.ReturnDelegations _ -> parts.holder.end();
      case AdminRequest.AskPartition<?> c -> askPartition(c);
      case AdminRequest.ListSites _ -> parts.readOnlyReplicas.sites();
      case AdminRequest.PinFile c ->
          parts.readOnlyReplicas.fill(c.inode(), c.site(), c.until(), c.progress());
      case AdminRequest.GetCompleteness c ->
          parts.readOnlyReplicas.completeness(c.inode(), c.site());
      case AdminRequest.UnpinFile c -> parts.readOnlyReplicas.unpin(c.inode(), c.site());
      case AdminRequest.UnpinVolume c -> parts.readOnlyReplicas.unpinVolume(c.volume(), c.site());
      case AdminRequest.Snapshots c -> parts.snapshots.start(c);
    };
  }

  private static <T> CompletionStage<Result<T>> askPartition(AdminRequest.AskPartition<T> c) {
    return c.client().ask(c.partition(), c.command());
  }

  @Override
  public void on(GatewayCommand.Notification notification) {
    lifecycle.on(notification);
  }

  @SuppressWarnings("unchecked") // a pattern does not tell the compiler the request's reply type
  static <T> CompletionStage<Result<T>> typed(CompletionStage<?> reply) {
    return (CompletionStage<Result<T>>) reply;
  }

  private CompletionStage<?> readInode(GatewayRequest.InodeRead<?> request) {
    return switch (request) {
      case GatewayRequest.Lookup c -> router.lookup(c.parent(), c.name());
      case GatewayRequest.GetAttributes c -> router.readerOf(c.inode()).getAttributes(c.inode());
      case GatewayRequest.ReadDirectory c ->
          router.readerOf(c.inode()).readDirectory(c.inode(), c.afterCookie(), c.maxEntries());
      case GatewayRequest.ReadDirectoryByName c ->
          SnapshotInodeNumbers.isLive(c.inode())
              ? parts.names.readDirectoryByName(c.inode(), c.from(), c.maxEntries())
              : failed(Errno.EOPNOTSUPP, "a directory in a snapshot cannot be listed by name");
      case GatewayRequest.ReadLink c -> router.readerOf(c.inode()).readLink(c.inode());
      case GatewayRequest.GetXattr c -> router.readerOf(c.inode()).getXattr(c.inode(), c.name());
      case GatewayRequest.ListXattrs c -> router.readerOf(c.inode()).listXattrs(c.inode());
      case GatewayRequest.MayOpen c ->
          router.readerOf(c.inode()).mayOpen(c.inode(), c.uid(), c.rights());
      case GatewayRequest.Describe c -> router.readerOf(c.inode()).describe(c.inode());
      case GatewayRequest.GetNewFileRedundancy(long directory) ->
          parts
              .mrc
              .<AttributesAndLayout>read(
                  PartitionId.ofInode(parts.volume, directory),
                  r -> new VolumeCommand.Describe(directory, r))
              .thenApply(found -> found.map(AttributesAndLayout::newFileRedundancy));
      case GatewayRequest.Open c -> router.readerOf(c.inode()).open(c.inode());
      case GatewayRequest.Fetch c -> new FileFetcher(this, c).start();
      case GatewayRequest.GetAllocatedBytes c ->
          router.readerOf(c.file().inode()).allocatedBytes(c.file());
    };
  }

  private CompletionStage<?> changeInode(GatewayRequest.InodeChange<?> request) {
    IdempotencyRecord memo = parts.gateway.memo();
    return switch (request) {
      case GatewayRequest.Create c -> router.add(c.parent(), c.name(), change(() -> create(c)));
      case GatewayRequest.MakeNode c ->
          router.add(
              c.parent(),
              c.name(),
              change(
                  () ->
                      parts.changes.makeNode(
                          c.parent(), c.name(), c.mode(), c.rdev(), c.caller())));
      case GatewayRequest.MakeDirectory c ->
          router.add(
              c.parent(),
              c.name(),
              change(
                  () -> parts.changes.makeDirectory(c.parent(), c.name(), c.mode(), c.caller())));
      case GatewayRequest.MakeSymlink c ->
          router.add(
              c.parent(),
              c.name(),
              change(
                  () -> parts.changes.makeSymlink(c.parent(), c.name(), c.target(), c.caller())));
      case GatewayRequest.Link c ->
          router.link(c.inode(), c.newParent(), c.newName(), change(() -> link(c)));
      case GatewayRequest.Unlink c -> router.remove(c.parent(), c.name(), change(() -> unlink(c)));
      case GatewayRequest.RemoveDirectory c ->
          router.remove(
              c.parent(),
              c.name(),
              change(() -> parts.changes.removeDirectory(c.parent(), c.name(), c.expected())));
      case GatewayRequest.Rename c ->
          router.rename(c.parent(), c.name(), c.newParent(), c.newName(), change(() -> rename(c)));
      case GatewayRequest.SetAttributes c ->
          router.change(c.inode(), change(() -> parts.attributes.set(c.inode(), c.change(), memo)));
      case GatewayRequest.ReportNoGaps(Attributes file) ->
          router.change(file.inode(), change(() -> parts.changes.reportNoGaps(file)));
      case GatewayRequest.SetXattr c ->
          router.change(
              c.inode(),
              change(() -> parts.changes.setXattr(c.inode(), c.name(), c.value(), c.mode())));
      case GatewayRequest.RemoveXattr c ->
          router.change(c.inode(), change(() -> parts.xattrs.remove(c.inode(), c.name())));
      case GatewayRequest.Truncate c ->
          onTruncate(
              c.inode(),
              () -> parts.calls.truncate(c.inode(), c.sizeBytes(), c.isByWriter(), memo));
      case GatewayRequest.OpenTruncated c ->
          onTruncate(c.inode(), () -> opened(parts.opener.open(c.inode(), true)));
    };
  }

  private CompletionStage<?> readData(GatewayRequest.DataRead<?> request) {
    return switch (request) {
      case GatewayRequest.Read c -> read(c.handle(), c.offset(), c.destination());
      case GatewayRequest.ReadStream c ->
          readStream(c.handle(), c.stream(), c.offset(), c.destination());
      case GatewayRequest.HasHoles(long handle) -> parts.calls.hasHoles(handle);
      case GatewayRequest.Seek c ->
          SnapshotFileHandles.isSnapshotHandle(c.handle())
              ? parts.snapshotHandles.seek(c.handle(), c.offset(), c.hole())
              : onRevalidated(c.handle(), () -> parts.calls.seek(c.handle(), c.offset(), c.hole()));
    };
  }

  private CompletionStage<?> changeData(GatewayRequest.DataChange<?> request) {
    IdempotencyRecord memo = parts.gateway.memo();
    return switch (request) {
      case GatewayRequest.Write c ->
          onWrite(
              c.handle(),
              () ->
                  parts.calls.write(
                      c.handle(), c.offset(), c.source(), c.clearPrivileges(), c.mode()));
      case GatewayRequest.Append c ->
          onExtend(
              c.handle(),
              () ->
                  parts.calls.append(c.handle(), c.source(), c.clearPrivileges(), c.mode(), memo));
      case GatewayRequest.Allocate c ->
          onExtend(
              c.handle(),
              () ->
                  parts.calls.allocate(
                      c.handle(), c.offset(), c.length(), c.keepsSize(), c.clearPrivileges()));
      case GatewayRequest.Punch c ->
          changeHandle(c.handle(), () -> parts.coherence.thenReportSize(c.handle(), punch(c)));
      case GatewayRequest.Copy c ->
          copy(c.from(), c.fromOffset(), c.to(), c.toOffset(), c.length());
    };
  }

  private CompletionStage<?> sync(GatewayRequest.Sync request) {
    return switch (request) {
      case GatewayRequest.Flush c ->
          flushHandle(
              c.handle(),
              () ->
                  parts
                      .calls
                      .flush(c.handle())
                      .thenApply(r -> parts.refusals.closed(c.handle(), r)));
      case GatewayRequest.Release c -> release(c.handle());
      case GatewayRequest.SyncFile c ->
          flushHandle(c.handle(), () -> parts.syncs.syncFile(c.handle(), c.level()));
      case GatewayRequest.SyncDirectory c ->
          SnapshotInodeNumbers.isLive(c.inode())
              ? parts.quiesce.afterQueued(() -> parts.syncs.syncDirectory(c.inode()))
              : done();
      case GatewayRequest.SyncVolume _ -> flushAfterChanges(parts.syncs::syncVolume);
      case GatewayRequest.SyncData _ -> parts.calls.flushToDisks();
      case GatewayRequest.SyncMetadata _ -> parts.syncs.syncMetadata();
    };
  }

  private CompletionStage<?> control(GatewayRequest.Control<?> request) {
    return switch (request) {
      case GatewayRequest.GetStatistics c ->
          parts.volumeUsageCollector.statistics(
              () -> parts.attributes.get(SnapshotInodeNumbers.inVolume(c.inode())));
      case GatewayRequest.Scrub c -> parts.fileScrubClient.check(c.inode());
      case GatewayRequest.PrepareReplicas c ->
          parts.cluster.<Done>askDirectory(
              r -> new DirServiceCommand.MakeSets(parts.volume, c.copies(), c.width(), r));
      case GatewayRequest.SetReplicas c -> router.change(c.inode(), () -> setReplicas(c));
      case GatewayRequest.EndSession _ -> lifecycle.endSession();
      case GatewayRequest.HasUnflushedChanges _ ->
          AsyncResultCombinators.ok(parts.hasUnflushedChanges());
      case GatewayRequest.HasReportedOpens _ ->
          AsyncResultCombinators.ok(
              parts.opener.openTracker().hasReportedAll() && parts.locks.hasTold());
      case GatewayRequest.IsDone _ -> AsyncResultCombinators.ok(parts.isDone());
      case GatewayRequest.RecoverDeadMounts _ -> parts.takeover().recoverDeadMounts();
      case GatewayRequest.PrepareTakeover _ -> parts.takeover().flushForSuccessor();
      case GatewayRequest.TakeOver c ->
          parts.takeover().inheritAll(c.dead(), c.handles(), c.locks(), c.cachesExpireIn());
    };
  }

  static CompletionStage<?> lock(ClientLocks locks, GatewayRequest.Locking<?> request) {
    return switch (request) {
      case GatewayRequest.SetLock c -> locks.lock(c.inode(), c.lock(), c.waits(), c.request());
      case GatewayRequest.CancelLock c -> locks.cancel(c.request());
      case GatewayRequest.FindConflict c -> locks.conflict(c.inode(), c.lock());
      case GatewayRequest.Unlock c -> locks.unlock(c.inode(), c.owner(), c.start(), c.end());
      case GatewayRequest.UnlockHandle c -> locks.closed(c.inode(), c.handle());
      case GatewayRequest.DropLocks _ -> locks.end();
    };
  }

  private CompletionStage<Result<OpenedFile>> create(GatewayRequest.Create c) {
    IdempotencyRecord memo = parts.gateway.memo();
    return opened(
        parts.opener.create(
            c.parent(), c.name(), c.mode(), c.caller(), c.exclusive(), c.truncate(), memo));
  }

  private static CompletionStage<Result<OpenedFile>> opened(
      CompletionStage<Result<FileOpener.Opened>> s) {
    return map(s, o -> new OpenedFile(o.handle(), o.attributes()));
  }

  private CompletionStage<Result<Attributes>> link(GatewayRequest.Link c) {
    return parts.attributes.overlaid(
        () -> parts.changes.link(c.inode(), c.newParent(), c.newName(), c.replaces()));
  }

  private CompletionStage<Result<Done>> unlink(GatewayRequest.Unlink c) {
    // The MRC deletes a closed file faster.
    return parts.changes.unlink(c.parent(), c.name(), () -> parts.opener.flushCloses(c.parent()));
  }

  private CompletionStage<Result<Done>> rename(GatewayRequest.Rename c) {
    return parts.names.rename(c.parent(), c.name(), c.newParent(), c.newName(), c.mode());
  }

  private CompletionStage<Result<Integer>> read(
      long handle, long offset, MemorySegment destination) {
    if (SnapshotFileHandles.isSnapshotHandle(handle)) {
      return parts.snapshotHandles.read(handle, offset, destination);
    }
    Supplier<CompletionStage<Result<Integer>>> fromOsds =
        () -> parts.readAhead.read(handle, offset, destination);
    return onRevalidated(handle, () -> parts.prefetch.read(handle, offset, destination, fromOsds));
  }

  private CompletionStage<Result<Integer>> readStream(
      long handle, Object stream, long offset, MemorySegment destination) {
    Supplier<CompletionStage<Result<Integer>>> read =
        () -> parts.readAhead.readStream(handle, stream, offset, destination);
    return SnapshotFileHandles.isSnapshotHandle(handle) ? read.get() : onRevalidated(handle, read);
  }

  private CompletionStage<Result<Done>> punch(GatewayRequest.Punch c) {
    return parts.fence.guardHandle(
        c.handle(),
        () -> parts.calls.punch(c.handle(), c.offset(), c.length(), c.clearPrivileges()));
  }

  private CompletionStage<Result<Long>> copy(
      long from, long fromOffset, long to, long toOffset, long length) {
    if (SnapshotFileHandles.isSnapshotHandle(from) || SnapshotFileHandles.isSnapshotHandle(to)) {
      return failed(Errno.EOPNOTSUPP);
    }
    // An OSD's copy has no deadline within the lease, so the caller copies a locked file itself.
    return parts.quiesce.change(
        () ->
            !parts.quiesce.areAllStoresInformed()
                    || parts.fence.applies(from)
                    || parts.fence.applies(to)
                ? failed(Errno.EOPNOTSUPP)
                : parts.copies.copy(from, fromOffset, to, toOffset, length));
  }

  private CompletionStage<Result<Done>> release(long handle) {
    return parts.quiesce.afterQueued(
        () -> {
          parts.readAhead.release(handle);
          return SnapshotFileHandles.isSnapshotHandle(handle)
              ? parts.snapshotHandles.release(handle)
              : lifecycle.release(handle);
        });
  }

  private CompletionStage<Result<ReplicasStatus>> setReplicas(GatewayRequest.SetReplicas c) {
    return parts.mrc.ask(
        new FileId(parts.volume, c.inode()), r -> new FileCommand.SetReplicas(c.copies(), r));
  }

  // ---- guards

  /** Lets a snapshot hold a change back. */
  private <T> Supplier<CompletionStage<Result<T>>> change(
      Supplier<CompletionStage<Result<T>>> call) {
    return () -> parts.quiesce.change(call);
  }

  private <T> CompletionStage<Result<T>> onTruncate(
      long inode, Supplier<CompletionStage<Result<T>>> call) {
    return router.change(
        inode,
        change(() -> parts.refusals.onInode(inode, () -> parts.fence.guardInode(inode, call))));
  }

  private <T> CompletionStage<Result<T>> changeHandle(
      long handle, Supplier<CompletionStage<Result<T>>> call) {
    return SnapshotFileHandles.isSnapshotHandle(handle)
        ? SnapshotRouter.readOnly()
        : parts.quiesce.change(() -> parts.refusals.onHandle(handle, call));
  }

  private <T> CompletionStage<Result<T>> onRevalidated(
      long handle, Supplier<CompletionStage<Result<T>>> call) {
    return parts.refusals.onHandle(handle, () -> parts.coherence.afterRevalidation(handle, call));
  }

  private <T> CompletionStage<Result<T>> onWrite(
      long handle, Supplier<CompletionStage<Result<T>>> call) {
    return changeHandle(handle, () -> parts.coherence.coherentWrite(handle, call));
  }

  private <T> CompletionStage<Result<T>> onExtend(
      long handle, Supplier<CompletionStage<Result<T>>> call) {
    return changeHandle(
        handle,
        () ->
            parts.coherence.thenReportSize(
                handle, parts.coherence.afterRevalidation(handle, call)));
  }

  private CompletionStage<Result<Done>> flushHandle(
      long handle, Supplier<CompletionStage<Result<Done>>> flush) {
    return SnapshotFileHandles.isSnapshotHandle(handle) ? done() : flushAfterChanges(flush);
  }

  private CompletionStage<Result<Done>> flushAfterChanges(
      Supplier<CompletionStage<Result<Done>>> flush) {
    return parts.quiesce.afterQueued(() -> parts.cachedReads.afterReplaysAreVisible(flush.get()));
  }
}
