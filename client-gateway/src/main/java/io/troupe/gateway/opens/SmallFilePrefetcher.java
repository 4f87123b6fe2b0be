package io.troupe.gateway.opens;

import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.stream.ObjectIoResult;
import io.troupe.actors.stream.ObjectRequest;
import io.troupe.actors.volume.AttributesAndLayout;
import io.troupe.gateway.actor.GatewayMailbox;
import io.troupe.gateway.data.OpenInode;
import io.troupe.gateway.delegation.DelegationClient;
import io.troupe.gateway.io.BatchingObjectIo;
import io.troupe.gateway.io.StripedIo;
import io.troupe.gateway.io.Timer;
import io.troupe.transport.SmallIoBatchCodec;
import java.lang.foreign.MemorySegment;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;

/**
 * Prefetches the small files that were {@linkplain SpeculativeFileOpener opened ahead}. The first
 * read of one file of a group fetches all of them, in one batch for each OSD, and also the groups
 * of its subdirectories. An open that takes prefetched content counts as a read; other opens start
 * no fetch.
 *
 * <p>Prefetched content is served only if the client holds the same attributes of the file before
 * the fetch and at the read, and has not written to it. That is the guarantee of the kernel's page
 * cache.
 */
public record SmallFilePrefetcher(
    VolumeId volume,
    SpeculativeFileOpener opens,
    OpenFileTable openFileTable,
    DelegationClient holder,
    StripedIo io,
    Timer timer,
    GatewayMailbox mailbox) {
  /** A read that has waited this long for a batch sends its own request. */
  private static final Duration FETCH_TIMEOUT = Duration.ofMillis(500);

  /**
   * Reads from prefetched content if possible.
   *
   * @param direct reads from the OSDs
   */
  public CompletionStage<Result<Integer>> read(
      long handle,
      long offset,
      MemorySegment destination,
      Supplier<CompletionStage<Result<Integer>>> direct) {
    Optional<SpeculativeOpen> adopted = opens.ofHandle(handle);
    if (adopted.isEmpty() || offset < 0) {
      return direct.get();
    }
    SpeculativeOpen spare = adopted.get();
    if (spare.content().isEmpty()
        && spare.current(holder).filter(SmallFilePrefetcher::isSmall).isPresent()) {
      fetch(spare.group.files);
    }
    fetchGroups(opens.likelyReadAfter(spare.group));
    return spare
        .content()
        .orElseGet(() -> CompletableFuture.completedFuture(Optional.empty()))
        .thenCompose(
            content ->
                content.isPresent() && isCurrent(handle, spare)
                    ? CompletableFuture.completedFuture(copy(content.get(), offset, destination))
                    : direct.get());
  }

  /**
   * Returns the whole content if it has arrived and is current; that counts as a read. Any thread
   * may call this.
   */
  public Optional<MemorySegment> fetched(long handle) {
    Optional<SpeculativeOpen> spare = opens.ofHandle(handle);
    Optional<MemorySegment> content =
        spare
            .flatMap(SpeculativeOpen::content)
            .flatMap(fetch -> fetch.getNow(Optional.empty()))
            .filter(arrived -> isCurrent(handle, spare.orElseThrow()));
    if (content.isPresent()) {
      SpeculativeOpenBatch group = spare.orElseThrow().group;
      opens.recordRead();
      if (!group.isRead) {
        mailbox.execute(() -> fetchGroups(opens.likelyReadAfter(group)));
      }
    }
    return content.map(MemorySegment::asReadOnly);
  }

  /** A program has begun to list a directory. */
  public void listed(long directory) {
    opens.listed(directory);
    fetchGroups(opens.likelyReadBelow(directory));
  }

  private void fetchGroups(List<SpeculativeOpenBatch> groups) {
    for (SpeculativeOpenBatch next : groups) {
      var unused = next.answered.thenRun(() -> fetch(next.files));
    }
  }

  private boolean isCurrent(long handle, SpeculativeOpen spare) {
    OpenInode open = openFileTable.ofHandle(handle);
    return open != null
        && open.content().published().isUnwritten()
        && spare.current(holder).isPresent();
  }

  private static Result<Integer> copy(MemorySegment content, long offset, MemorySegment to) {
    int length =
        Math.clamp(
            content.byteSize() - offset, 0, (int) Math.min(to.byteSize(), content.byteSize()));
    if (length > 0) {
      MemorySegment.copy(content, offset, to, 0, length);
    }
    return Result.ok(length);
  }

  private static boolean isSmall(AttributesAndLayout file) {
    long size = file.attributes().sizeBytes();
    return size > 0 && size <= SmallIoBatchCodec.MAX_MEMBER_BYTES && !file.truncatePending();
  }

  private void fetch(List<SpeculativeOpen> group) {
    timer.after(
        opens.longestDistance().extend(FETCH_TIMEOUT, 2),
        () -> group.forEach(SpeculativeOpen::abandonFetch));
    BatchingObjectIo.together(
        () -> {
          for (SpeculativeOpen spare : group) {
            Optional<AttributesAndLayout> file =
                spare.current(holder).filter(SmallFilePrefetcher::isSmall);
            file.flatMap(small -> spare.beginFetch())
                .ifPresent(
                    content -> {
                      var unused = fetch(file.orElseThrow()).thenAccept(content::complete);
                    });
          }
        });
  }

  /**
   * Discards the data if the OSD reports a newer truncate epoch than the description has, or
   * unwritten bytes, which may be lost data.
   */
  private CompletionStage<Optional<MemorySegment>> fetch(AttributesAndLayout file) {
    Attributes a = file.attributes();
    MemorySegment content = MemorySegment.ofArray(new byte[(int) a.sizeBytes()]);
    AtomicBoolean isDoubtful = new AtomicBoolean();
    StripedIo.PartObserver partObserver =
        (osd, request, memory) ->
            answer -> {
              if (answer instanceof Result.Ok<ObjectIoResult>(ObjectIoResult.Read t)
                  && (t.truncateEpoch() > a.truncateEpoch() || t.firstUnwritten().isPresent())) {
                isDoubtful.set(true);
              }
            };
    return io.transfer(
            ObjectRequest.Kind.READ,
            new FileId(volume, a.inode()),
            file.xlocs().orElseThrow(),
            a.truncateEpoch(),
            0,
            content,
            partObserver)
        .handle(
            (result, failure) ->
                result instanceof Result.Ok<Integer> && !isDoubtful.get()
                    ? Optional.of(content)
                    : Optional.empty());
  }
}
