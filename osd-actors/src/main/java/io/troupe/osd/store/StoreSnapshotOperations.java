package io.troupe.osd.store;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.replica.StoreSnapshotRequest;
import io.troupe.actors.snapshot.SnapshotSet;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * Executes the {@link StoreSnapshotRequest}s of one volume. Any thread that may wait for the disk
 * can call it.
 */
public record StoreSnapshotOperations(ObjectStore store, VolumeId volume) {
  /**
   * Trimming rewrites at most 4 KiB of block map and 16 KiB of inline data per version, and one
   * file's share must fit a proposal.
   */
  private static final int VERSIONS_PER_FILE_COMMIT = 32;

  /** A few dozen milliseconds of reading. */
  private static final int STEPS_PER_PAGE = 16;

  /** Executes a request, and eventually replies. */
  public void execute(StoreSnapshotRequest request) {
    try {
      switch (request) {
        case StoreSnapshotRequest.Install r ->
            reply(
                store.snapshotSets().install(volume, r.set(), r.isBeingTaken()), r.replyTo()::tell);
        case StoreSnapshotRequest.Forget r ->
            reply(store.snapshotSets().forget(volume), r.replyTo()::tell);
        case StoreSnapshotRequest.Trim r ->
            reply(trim(r.removed(), r.position()), r.replyTo()::tell);
        case StoreSnapshotRequest.Retain r -> reply(retain(r.files()), r.replyTo()::tell);
        case StoreSnapshotRequest.ListChanged r ->
            r.replyTo().tell(Result.ok(changed(r.since(), r.snapshot(), r.position())));
        case StoreSnapshotRequest.Measure r -> r.replyTo().tell(Result.ok(measure(r.position())));
      }
    } catch (ObjectStoreException e) {
      request.refuse(e.errno(), e.detail());
    }
  }

  private static <T> void reply(CompletionStage<T> result, Consumer<T> answer) {
    var unused = result.thenAccept(answer);
  }

  private FileId file(long inode) {
    return new FileId(volume, inode);
  }

  private <T> T read(Function<VersionIndex, T> read) throws ObjectStoreException {
    return store.index().readVersions(file(FileId.ROOT_INODE), read);
  }

  private static Optional<byte[]> next(List<VersionIndex.Marker> page, int limit) {
    return page.size() < limit ? Optional.empty() : Optional.of(page.getLast().next());
  }

  private CompletionStage<Result<StoreSnapshotRequest.Trimmed>> trim(
      int removed, Optional<byte[]> position) throws ObjectStoreException {
    store.snapshotSets().requireKnown(volume, removed);
    SnapshotSet set = store.snapshotSets().current(volume);
    if (set.contains(removed) || store.snapshotSets().hasOutdatedCommits(volume)) {
      throw new ObjectStoreException(
          Errno.EBUSY, "snapshot " + removed + " is still in use on this OSD");
    }
    List<VersionIndex.Marker> page =
        read(
            index ->
                index.markers(
                    volume, removed, set.oldestAfter(removed), position, store.objectsPerStep()));
    Map<FileId, List<VersionId>> versions = new LinkedHashMap<>();
    Optional<byte[]> next = next(page, store.objectsPerStep());
    for (int i = 0; i < page.size(); i++) {
      VersionIndex.Marker marker = page.get(i);
      List<VersionId> ofFile =
          versions.computeIfAbsent(file(marker.inode()), f -> new ArrayList<>());
      if (ofFile.size() == VERSIONS_PER_FILE_COMMIT
          || (!ofFile.isEmpty() && ofFile.getFirst().snapshot() != marker.id().snapshot())) {
        next = Optional.of(page.get(i - 1).next());
        break;
      }
      ofFile.add(marker.id());
    }
    Optional<byte[]> rest = next;
    return store
        .groupCommitter()
        .asOneDeletion(
            () ->
                new BulkFileCommitter(store)
                    .commitAll(
                        List.copyOf(versions.keySet()),
                        (file, objects) ->
                            objects.trimVersions(Objects.requireNonNull(versions.get(file)))))
        .thenApply(
            done -> {
              done.forEach(versions::remove);
              List<StoreSnapshotRequest.FileVersions> busy = new ArrayList<>();
              versions.forEach(
                  (file, ids) ->
                      busy.add(
                          new StoreSnapshotRequest.FileVersions(
                              file.inode(),
                              ids.getFirst().snapshot(),
                              ids.stream().map(VersionId::object).toList())));
              return Result.ok(new StoreSnapshotRequest.Trimmed(busy, rest));
            });
  }

  private CompletionStage<Result<List<Long>>> retain(
      List<StoreSnapshotRequest.RetainedFile> files) {
    Map<FileId, StoreSnapshotRequest.RetainedFile> byId = new LinkedHashMap<>();
    files.forEach(f -> byId.put(file(f.inode()), f));
    return store
        .groupCommitter()
        .asOneDeletion(
            () ->
                new BulkFileCommitter(store)
                    .commitAll(
                        List.copyOf(byId.keySet()),
                        (file, objects) -> {
                          StoreSnapshotRequest.RetainedFile retained =
                              Objects.requireNonNull(byId.get(file));
                          if (objects.isDeleted() || objects.needsPurge()) {
                            throw new ObjectStoreException(
                                Errno.EBUSY, "file " + file + " needs its entity");
                          }
                          return objects.truncate(
                              retained.truncateEpoch(),
                              0,
                              BlockMap.BLOCK_BYTES,
                              retained.lastSnapshot());
                        }))
        .thenApply(done -> Result.ok(done.stream().map(FileId::inode).toList()));
  }

  private StoreSnapshotRequest.ChangedFiles changed(
      int since, int snapshot, Optional<byte[]> position) throws ObjectStoreException {
    int limit = STEPS_PER_PAGE * store.objectsPerStep();
    List<VersionIndex.Marker> page =
        read(index -> index.markers(volume, since, snapshot, position, limit));
    return new StoreSnapshotRequest.ChangedFiles(
        page.stream().map(marker -> file(marker.inode()).whole().inode()).distinct().toList(),
        next(page, limit));
  }

  private StoreSnapshotRequest.Measured measure(Optional<byte[]> position)
      throws ObjectStoreException {
    int limit = STEPS_PER_PAGE * store.objectsPerStep();
    SnapshotSet set = store.snapshotSets().current(volume);
    return read(
        index -> {
          List<VersionIndex.Marker> page =
              index.markers(volume, set.oldestAfter(0), Integer.MAX_VALUE, position, limit);
          Map<Integer, Long> bytes = new TreeMap<>();
          Map<Long, Integer> lastSnapshots = new HashMap<>();
          long heldBytes = 0;
          for (VersionIndex.Marker marker : page) {
            heldBytes += heldBytes(index, marker);
            int reader = set.newestUpTo(marker.id().snapshot());
            bytes.merge(reader, exclusiveBytes(index, set, marker, reader), Long::sum);
            int last =
                lastSnapshots.computeIfAbsent(
                    marker.inode(), inode -> lastSnapshotWith(index, set, inode));
            if (last != 0 && last < reader) {
              bytes.merge(last, exclusiveBytes(index, set, marker, last), Long::sum);
            }
          }
          return new StoreSnapshotRequest.Measured(
              bytes.entrySet().stream()
                  .map(e -> new StoreSnapshotRequest.ExclusiveBytes(e.getKey(), e.getValue()))
                  .toList(),
              next(page, limit),
              heldBytes);
        });
  }

  private long heldBytes(VersionIndex index, VersionIndex.Marker marker) {
    int number = marker.id().snapshot();
    return index.of(file(marker.inode()), marker.id().object(), number, number).stream()
        .mapToLong(version -> (long) version.allocated().cardinality() * BlockMap.BLOCK_BYTES)
        .sum();
  }

  /** Returns the newest snapshot that may have a file, or 0. */
  private int lastSnapshotWith(VersionIndex index, SnapshotSet set, long inode) {
    List<PreservedVersion> flags =
        index.of(file(inode), PreservedVersion.LAST_SNAPSHOT, 1, set.last());
    return flags.isEmpty() ? set.newest() : set.newestUpTo(flags.getLast().id().snapshot());
  }

  /** Returns the size of those blocks of a version that a snapshot reads, and no older one. */
  private long exclusiveBytes(
      VersionIndex index, SnapshotSet set, VersionIndex.Marker marker, int reader) {
    int number = marker.id().snapshot();
    int previous = set.newestUpTo(reader - 1);
    List<PreservedVersion> versions =
        index.of(
            file(marker.inode()), marker.id().object(), previous == 0 ? reader : previous, number);
    if (versions.isEmpty() || versions.getFirst().id().snapshot() != number) {
      return 0; // trimmed meanwhile
    }
    BitSet blocks = versions.getFirst().allocated();
    blocks.andNot(
        PreservedVersion.coveredBy(
            versions.stream().skip(1).filter(v -> v.id().snapshot() >= reader)));
    if (previous != 0) {
      blocks.and(
          PreservedVersion.coveredBy(versions.stream().filter(v -> v.id().snapshot() < reader)));
    }
    return (long) blocks.cardinality() * BlockMap.BLOCK_BYTES;
  }
}
