package io.troupe.gateway.snapshot;

import io.troupe.actors.ask.AsyncResultCombinators;
import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.FsException;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.Name;
import io.troupe.actors.fs.ReplicaLocationList;
import io.troupe.actors.fs.StripingPolicy;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.replica.ReplicaExtents;
import io.troupe.actors.snapshot.SnapshotInfo;
import io.troupe.actors.volume.SnapshotEntryChange;
import io.troupe.actors.volume.SnapshotInode;
import io.troupe.actors.volume.SnapshotInodeChange;
import io.troupe.actors.volume.SnapshotRequest;
import io.troupe.actors.volume.SnapshotScanPage;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.gateway.actor.AdminRequest;
import io.troupe.gateway.actor.GatewayMailbox;
import io.troupe.gateway.io.BatchingObjectIo;
import java.lang.foreign.MemorySegment;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.Spliterator;
import java.util.Spliterators;
import java.util.concurrent.CompletionStage;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;

/** Reads a snapshot from the cluster's partitions and object stores. */
record ClusterSnapshotReader(SnapshotInfo info, SnapshotRpcClient rpc, SnapshotDataReader data)
    implements SnapshotReader {
  private static final int MAX_SMALL_FILES = 256;
  private static final int MAX_SMALL_FILE_BYTES = 64 << 10;

  /** Requests a page of one partition. */
  private interface PartitionScan<T> {
    CompletionStage<Result<SnapshotScanPage<T>>> page(
        PartitionId partition, Optional<byte[]> position);
  }

  /** An inode that may have changed, with its state if a partition's scan has returned it. */
  private record Candidate(
      long inode, Optional<SnapshotInodeChange> scanned, boolean mayBeWritten) {}

  @Override
  public Iterator<SnapshotInodeChange> inodes(int since, long fromInode) {
    return stream(scanInodes(since, fromInode, false)).map(ScannedInode::change).iterator();
  }

  @Override
  public Iterator<ScannedInode> scanInodes(int since, long fromInode, boolean allowsOffline) {
    Iterator<SnapshotInodeChange> scanned =
        scan(fromInode, (partition, position) -> scanInodes(partition, since, fromInode, position));
    Iterator<Long> written =
        since == 0 ? Collections.emptyIterator() : writtenFiles(since, fromInode, allowsOffline);
    Iterator<Candidate> candidates =
        new SortedUnionIterator<>(
            List.of(
                stream(scanned)
                    .map(change -> new Candidate(change.inode(), Optional.of(change), since == 0))
                    .iterator(),
                stream(written)
                    .map(inode -> new Candidate(inode, Optional.empty(), true))
                    .iterator()),
            Candidate::inode,
            (first, _) -> new Candidate(first.inode(), first.scanned(), true));
    return stream(candidates)
        .map(
            c ->
                c.scanned()
                    .or(() -> getInode(c.inode()))
                    .map(change -> new ScannedInode(withXattrs(change), c.mayBeWritten())))
        .filter(Optional::isPresent)
        .map(Optional::orElseThrow)
        .iterator();
  }

  @Override
  public void requireOnline(SnapshotInode file) {
    // The request also shows that this client still reaches the cluster.
    getInode(file.attributes().inode())
        .flatMap(SnapshotInodeChange::value)
        .flatMap(found -> storeAmong(new ObjectStoreScanner(rpc)::isOffline, found))
        .ifPresent(
            store -> {
              throw offline("cannot read inode " + file.attributes().inode(), store);
            });
  }

  @Override
  public boolean isOffline(SnapshotInode file) {
    return storeAmong(new ObjectStoreScanner(rpc)::isOffline, file).isPresent();
  }

  /**
   * Asks the stores, which alone know of the writes that a client did not report before it died.
   */
  private Iterator<Long> writtenFiles(int since, long fromInode, boolean allowsOffline) {
    ObjectStoreScanner stores = new ObjectStoreScanner(rpc);
    Set<OsdId> offline = stores.offlineStores();
    List<Long> unknown = offline.isEmpty() ? List.of() : filesOn(offline, fromInode, allowsOffline);
    Iterator<Long> written =
        new PrefetchingPageIterator<>(
            stores.changedFiles(
                since, info.number(), fromInode, ObjectStoreScanner.FILES_PER_PAGE));
    return new SortedUnionIterator<>(List.of(written, unknown.iterator()), Long::longValue);
  }

  /**
   * Scans all inodes, so that an offline store fails only the volumes that use it. Every OSD is a
   * store of its own, even if it holds only replicated data.
   */
  private List<Long> filesOn(Set<OsdId> offline, long fromInode, boolean allowsOffline) {
    List<Long> files = new ArrayList<>();
    Iterator<SnapshotInodeChange> all =
        scan(fromInode, (partition, position) -> scanInodes(partition, 0, fromInode, position));
    while (all.hasNext()) {
      SnapshotInodeChange file = all.next();
      Optional<OsdId> store = file.value().flatMap(inode -> storeAmong(offline::contains, inode));
      if (store.isPresent()) {
        if (!allowsOffline) {
          throw offline("cannot tell whether inode " + file.inode() + " has changed", store.get());
        }
        files.add(file.inode());
      }
    }
    return files;
  }

  private static Optional<OsdId> storeAmong(Predicate<OsdId> stores, SnapshotInode file) {
    return Optional.of(file)
        .filter(inode -> inode.attributes().sizeBytes() > 0)
        .flatMap(inode -> inode.layout().xlocs())
        .flatMap(xlocs -> xlocs.osds().stream().map(OsdId::store).filter(stores).findFirst());
  }

  private static FsException offline(String consequence, OsdId store) {
    return new FsException(
        Errno.EIO,
        consequence
            + ", because "
            + (store.isSet() ? "replica set " + store.set() : "OSD " + store)
            + " is offline; run 'troupe status', and start the offline nodes");
  }

  private static <T> Stream<T> stream(Iterator<T> items) {
    return StreamSupport.stream(
        Spliterators.spliteratorUnknownSize(items, Spliterator.ORDERED), false);
  }

  private CompletionStage<Result<SnapshotScanPage<SnapshotInodeChange>>> scanInodes(
      PartitionId partition, int since, long fromInode, Optional<byte[]> position) {
    long now = data.layouts().nanos();
    return AsyncResultCombinators.map(
        rpc.<SnapshotScanPage<SnapshotInodeChange>>ask(
            partition,
            r ->
                new SnapshotRequest.ScanInodes(
                    info.number(), since, fromInode, position, r, rpc.countsPartitions())),
        page -> {
          page.items().forEach(change -> cacheLayout(change, now));
          return page;
        });
  }

  private void cacheLayout(SnapshotInodeChange change, long requestedNanos) {
    change
        .value()
        .ifPresent(inode -> data.layouts().put(info.number(), inode.layout(), requestedNanos));
  }

  @Override
  public Iterator<SnapshotEntryChange> entries(int since, long fromDirectory) {
    return scan(
        fromDirectory,
        (partition, position) ->
            rpc.ask(
                partition,
                r ->
                    new SnapshotRequest.ScanEntries(
                        info.number(), since, fromDirectory, position, r)));
  }

  /** Scans one partition after the other, which is the order of the inode numbers. */
  private <T> Iterator<T> scan(long fromInode, PartitionScan<T> scan) {
    List<PartitionId> partitions = rpc.partitionsFrom(fromInode);
    return partitions.isEmpty()
        ? Collections.emptyIterator()
        : new PrefetchingPageIterator<>(page(scan, partitions, Optional.empty()));
  }

  private static <T> CompletionStage<Result<PrefetchingPageIterator.Page<T>>> page(
      PartitionScan<T> scan, List<PartitionId> partitions, Optional<byte[]> position) {
    return AsyncResultCombinators.map(
        scan.page(partitions.getFirst(), position),
        page -> {
          List<PartitionId> left =
              page.next().isPresent() ? partitions : partitions.subList(1, partitions.size());
          return new PrefetchingPageIterator.Page<>(
              page.items(),
              left.isEmpty() ? Optional.empty() : Optional.of(() -> page(scan, left, page.next())));
        });
  }

  @Override
  public Optional<SnapshotInode> inode(long inode) {
    return getInode(inode).map(this::withXattrs).flatMap(SnapshotInodeChange::value);
  }

  /** Returns empty if the snapshot does not have the inode. */
  private Optional<SnapshotInodeChange> getInode(long inode) {
    long now = data.layouts().nanos();
    SnapshotInodeChange found =
        PrefetchingPageIterator.await(
            AsyncResultCombinators.recover(
                rpc.<SnapshotInodeChange>ask(
                    PartitionId.ofInode(rpc.volume(), inode),
                    r -> new SnapshotRequest.GetInode(info.number(), inode, r)),
                Errno.ENOENT,
                f ->
                    AsyncResultCombinators.ok(
                        new SnapshotInodeChange(inode, Optional.empty(), false))));
    cacheLayout(found, now);
    return found.value().map(value -> found);
  }

  private SnapshotInodeChange withXattrs(SnapshotInodeChange change) {
    if (!change.omitsXattrs()) {
      return change;
    }
    long inode = change.inode();
    List<Name> names =
        PrefetchingPageIterator.await(
            rpc.readAt(info.number(), inode, r -> new VolumeCommand.ListXattrs(inode, r)));
    var requested =
        names.stream()
            .sorted()
            .map(
                name ->
                    AsyncResultCombinators.map(
                        rpc.<byte[]>readAt(
                            info.number(), inode, r -> new VolumeCommand.GetXattr(inode, name, r)),
                        value -> new SnapshotInode.Xattr(name, value)))
            .toList();
    List<SnapshotInode.Xattr> xattrs =
        requested.stream().map(PrefetchingPageIterator::await).toList();
    return new SnapshotInodeChange(
        inode,
        change.value().map(v -> new SnapshotInode(v.layout(), v.parent(), v.target(), xattrs)),
        false);
  }

  @Override
  public Iterator<Long> objects(SnapshotInode file, int since) {
    if (file.layout().xlocs().isEmpty()) {
      return Collections.emptyIterator();
    }
    ReplicaLocationList layout = file.layout().xlocs().get();
    StripingPolicy striping = layout.striping();
    long objects = Math.ceilDiv(file.attributes().sizeBytes(), striping.objectSizeBytes());
    List<Iterator<Long>> columns = new ArrayList<>();
    for (OsdId part : layout.osdsBelow(file.attributes().sizeBytes())) {
      int column = layout.osds().indexOf(part);
      columns.add(
          new PrefetchingPageIterator<>(
              objectPage(file.attributes().inode(), since, layout, column, 0, objects)));
    }
    if (since == 0) { // an object that was written and is lost is no hole
      columns.add(
          LongStream.range(
                  0, Math.ceilDiv(file.layout().gaplessBytes(), striping.objectSizeBytes()))
              .iterator());
    }
    return new SortedUnionIterator<>(columns, Long::longValue);
  }

  private CompletionStage<Result<PrefetchingPageIterator.Page<Long>>> objectPage(
      long inode, int since, ReplicaLocationList layout, int column, long from, long end) {
    GatewayMailbox mailbox = rpc.mrc().mailbox();
    CompletionStage<Result<ReplicaExtents>> extents =
        mailbox.isCurrent()
            ? data.extents(info.number(), since, inode, layout, column, from)
            : mailbox.forward(
                new AdminRequest.ListExtents(info.number(), since, inode, layout, column, from));
    return AsyncResultCombinators.map(
        extents,
        page ->
            new PrefetchingPageIterator.Page<>(
                page.extents().stream()
                    .map(ReplicaExtents.Extent::object)
                    .filter(object -> object < end)
                    .distinct()
                    .toList(),
                page.nextObject() >= end
                    ? Optional.empty()
                    : Optional.of(
                        () -> objectPage(inode, since, layout, column, page.nextObject(), end))));
  }

  @Override
  public CompletionStage<Result<Integer>> read(
      SnapshotInode file, long offset, MemorySegment destination) {
    if (!rpc.mrc().mailbox().isCurrent()) {
      return rpc.mrc()
          .mailbox()
          .forward(
              new AdminRequest.ReadSnapshotFile(
                  info.number(), file.attributes(), offset, destination));
    }
    return data.read(info.number(), file.attributes(), offset, destination);
  }

  @Override
  public List<CompletionStage<Result<byte[]>>> readSmallFiles(List<SnapshotInode> files) {
    if (files.size() > MAX_SMALL_FILES
        || files.stream().anyMatch(file -> file.attributes().sizeBytes() > MAX_SMALL_FILE_BYTES)) {
      throw new IllegalArgumentException(
          "a batch has at most "
              + MAX_SMALL_FILES
              + " files of at most "
              + MAX_SMALL_FILE_BYTES
              + " bytes");
    }
    List<Attributes> attributes = files.stream().map(SnapshotInode::attributes).toList();
    var started = startReads(attributes);
    return IntStream.range(0, attributes.size())
        .mapToObj(i -> started.thenCompose(reads -> reads.get(i)))
        .toList();
  }

  CompletionStage<List<CompletionStage<Result<byte[]>>>> startReads(List<Attributes> attributes) {
    GatewayMailbox mailbox = rpc.mrc().mailbox();
    if (!mailbox.isCurrent()) {
      return mailbox.forward(new AdminRequest.ReadSmallFiles(info, attributes));
    }
    // A read that has to wait for its location would miss the batch.
    var located =
        attributes.stream()
            .filter(file -> file.sizeBytes() > 0)
            .map(
                file ->
                    AsyncResultCombinators.map(
                        data.layouts().get(info.number(), file.inode()), xlocs -> Done.DONE))
            .toList();
    return AsyncResultCombinators.allOf(located)
        .thenApply(
            outcome -> {
              List<CompletionStage<Result<byte[]>>> reads = new ArrayList<>();
              BatchingObjectIo.together(
                  () -> attributes.forEach(file -> reads.add(mailbox.pipeOut(readWhole(file)))));
              return reads;
            });
  }

  private CompletionStage<Result<byte[]>> readWhole(Attributes file) {
    byte[] content = new byte[(int) file.sizeBytes()];
    return AsyncResultCombinators.map(
        data.read(info.number(), file, 0, MemorySegment.ofArray(content)), length -> content);
  }
}
