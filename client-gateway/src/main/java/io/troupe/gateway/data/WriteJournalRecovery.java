package io.troupe.gateway.data;

import static io.troupe.actors.ask.AsyncResultCombinators.recover;

import io.troupe.actors.delegation.DelegationLease;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.FileTime;
import io.troupe.actors.fs.ReplicaLocationList;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.stream.ObjectIoResult;
import io.troupe.actors.stream.ObjectRequest;
import io.troupe.gateway.io.StripedIo;
import io.troupe.gateway.journal.JournalFile;
import io.troupe.gateway.journal.WriteJournal;
import io.troupe.gateway.journal.WriteJournalEntry;
import io.troupe.gateway.journal.WriteJournalEntry.State;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Collectors;

/**
 * Hands the journals of dead processes to the open files of this one, which then treat the writes
 * as their own. An entry stays in its journal until it is synced, so that another crash loses
 * nothing. Confined to the gateway actor.
 */
public final class WriteJournalRecovery {
  /** The takeover of a mount must not wait long for an unreachable OSD. */
  private static final Duration SEND_TIMEOUT = Duration.ofSeconds(1);

  /** The first write also waits for the stream's handshake, and each for its replication. */
  private static final int SEND_EXCHANGES = 4;

  /** Below the sequence number of every write that an OSD has applied. */
  private static final long OLDEST_RANK = 1;

  /** Matches no incarnation of any OSD, so the next sync or read replays the write. */
  private static final long NO_INCARNATION = 0;

  /**
   * The entries of one file.
   *
   * @param unsent those of the last process that had any, in their order
   * @param outdated unsent entries of earlier processes: the file was written after them
   */
  private record FileEntries(
      List<WriteJournalEntry> unsent,
      List<WriteJournalEntry> outdated,
      List<WriteJournalEntry> others) {
    FileEntries() {
      this(new ArrayList<>(), new ArrayList<>(), new ArrayList<>());
    }

    void add(List<WriteJournalEntry> ofOneJournal) {
      List<WriteJournalEntry> more =
          ofOneJournal.stream()
              .filter(FileEntries::isUnsent)
              .sorted(Comparator.comparingLong(WriteJournalEntry::sequence))
              .toList();
      ofOneJournal.stream().filter(entry -> !isUnsent(entry)).forEach(others::add);
      if (lastWrite(more).compareTo(lastWrite(unsent)) >= 0) {
        outdated.addAll(unsent);
        unsent.clear();
        unsent.addAll(more);
      } else {
        outdated.addAll(more);
      }
    }

    private static boolean isUnsent(WriteJournalEntry entry) {
      return entry.state() == State.UNPUBLISHED || entry.state() == State.BUFFERED;
    }

    private static FileTime lastWrite(List<WriteJournalEntry> entries) {
      return entries.stream()
          .map(WriteJournalEntry::mtime)
          .max(Comparator.naturalOrder())
          .orElse(FileTime.EPOCH);
    }
  }

  /**
   * A delegation lease of the dead process, which the MRC has just confirmed until {@code
   * endNanos}.
   */
  public record PredecessorLease(long holder, DelegationLease lease, long endNanos) {
    private boolean protects(WriteJournalEntry entry) {
      return entry.holder() == holder && lease.continues(entry.leaseNumber());
    }
  }

  private final VolumeId volume;
  private final DataWriteBack writeBack;
  private final List<WriteJournal> journals = new ArrayList<>();
  private final Map<Long, FileEntries> files = new TreeMap<>();

  public WriteJournalRecovery(VolumeId volume, DataWriteBack writeBack) {
    this.volume = volume;
    this.writeBack = writeBack;
  }

  /** Reads abandoned journals. */
  public void read(List<JournalFile> abandoned) {
    for (JournalFile file : abandoned) {
      if (!writeBack.isRuleEnabled(DataWriteBackSafetyRule.RECOVER_JOURNAL)) {
        file.close(true);
        continue;
      }
      WriteJournal.Recovered found = WriteJournal.recover(file);
      journals.add(found.journal());
      found.entries().stream()
          .collect(Collectors.groupingBy(WriteJournalEntry::inode))
          .forEach(
              (inode, group) -> files.computeIfAbsent(inode, i -> new FileEntries()).add(group));
    }
  }

  /** The files whose entries no open file has taken over yet. */
  public List<Long> inodes() {
    return List.copyOf(files.keySet());
  }

  /** Whether there are writes left that other clients miss until {@link #adopt} has sent them. */
  public boolean hasUnsent() {
    return files.values().stream().anyMatch(entries -> !entries.unsent().isEmpty());
  }

  private List<WriteJournalEntry> unsent(long inode) {
    FileEntries entries = files.get(inode);
    return entries == null ? List.of() : List.copyOf(entries.unsent());
  }

  /**
   * Sends the writes to a file that no other client can have seen without them: the MRC does not
   * know the file, or still reserves it for the dead process. To be called before that process's
   * metadata write-back queue is flushed and its lease is ended. The first failure leaves the rest
   * to {@link #adopt}.
   */
  public CompletionStage<?> sendProtected(long inode, Optional<PredecessorLease> lease) {
    List<WriteJournalEntry> entries = unsent(inode);
    long size = entries.stream().mapToLong(WriteJournalEntry::sizeAfterBytes).max().orElse(0);
    FileTime lastWrite = FileEntries.lastWrite(entries);
    entries.forEach(entry -> entry.setLatest(size, lastWrite));
    CompletionStage<Boolean> sent = CompletableFuture.completedFuture(true);
    for (WriteJournalEntry entry : entries) {
      boolean isUnpublished = entry.state() == State.UNPUBLISHED;
      entry.setState(State.BUFFERED); // other clients may see the file from now on
      sent =
          sent.thenCompose(
              ok ->
                  send(
                      entry,
                      !ok ? Duration.ZERO : isUnpublished ? sendTimeout() : timeout(entry, lease),
                      isUnpublished));
    }
    return sent;
  }

  private Duration sendTimeout() {
    return writeBack.content().mrc().longestDistance().extend(SEND_TIMEOUT, SEND_EXCHANGES);
  }

  /** Returns half of the lease's remaining time, because a request may take twice its timeout. */
  private Duration timeout(WriteJournalEntry entry, Optional<PredecessorLease> lease) {
    return lease
        .filter(t -> t.protects(entry))
        .map(t -> Duration.ofNanos((t.endNanos() - writeBack.nanos()) / 2))
        .orElse(Duration.ZERO);
  }

  /** Returns whether the entry is acknowledged now, so that the next one may follow. */
  private CompletionStage<Boolean> send(
      WriteJournalEntry entry, Duration timeout, boolean mayUseReserve) {
    if (!timeout.isPositive()) {
      return CompletableFuture.completedFuture(false);
    }
    StripedIo io = writeBack.content().io();
    ObjectRequest plain = entry.request(volume);
    ObjectRequest inReserve = new ObjectRequest.ReserveWrite(plain.target(), plain.extent());
    return recover(
            io.transferOnce(entry.osd(), plain, entry.data(), timeout),
            Errno.ENOSPC,
            full ->
                mayUseReserve
                    ? io.transferOnce(entry.osd(), inReserve, entry.data(), timeout)
                    : CompletableFuture.completedFuture(full))
        .handle(
            (result, failure) ->
                result instanceof Result.Ok<ObjectIoResult>(ObjectIoResult t)
                    && acknowledged(entry, t));
  }

  private boolean acknowledged(WriteJournalEntry entry, ObjectIoResult transfer) {
    FileEntries entries = files.get(entry.inode());
    if (entries == null || transfer.sequence() == 0) { // only the journal's order allows a replay
      return false;
    }
    entry.acknowledged(transfer.incarnation(), transfer.sequence(), transfer.sequence());
    entries.unsent().remove(entry);
    entries.others().add(entry);
    return true;
  }

  /** Limits a size that the dead process has recorded to the data that the OSDs have. */
  public long sentBytes(long inode, long recordedBytes) {
    return unsent(inode).stream()
        .mapToLong(WriteJournalEntry::sizeBeforeBytes)
        .reduce(recordedBytes, Math::min);
  }

  private Optional<FileEntries> take(long inode) {
    return Optional.ofNullable(files.remove(inode));
  }

  /**
   * Like {@link #adopt}, for a file that no program has open any more, so that no failure may
   * discard its writes.
   */
  public void adoptClosed(OpenInode open) {
    FileEntries entries = files.get(open.file().inode());
    if (entries != null && entries.unsent().stream().allMatch(e -> isAheadOfItsData(open, e))) {
      // As the oldest writes of the file they overwrite nothing, and need not wait for other
      // clients.
      entries.unsent().forEach(e -> e.acknowledged(NO_INCARNATION, OLDEST_RANK, OLDEST_RANK));
      entries.others().addAll(entries.unsent());
      entries.unsent().clear();
    }
    if (adopt(open)) {
      open.keepBufferedWrites();
    }
  }

  /**
   * Whether the entry is the first write to its range, and the MRC has a size that includes it.
   * That happens if the OSD was unavailable when the dead process's metadata was flushed.
   */
  private boolean isAheadOfItsData(OpenInode open, WriteJournalEntry entry) {
    ObjectRequest request = entry.request(volume);
    ReplicaLocationList layout = open.content().target().xlocs();
    long offset = open.offsetOf(request);
    return request.truncateEpoch() == 0
        && entry.osd().equals(layout.osdOf(request.object()))
        && offset >= entry.sizeBeforeBytes()
        && offset + request.lengthBytes() <= open.content().sizeBytes();
  }

  /** Gives an open file its entries; returns whether there were any. */
  public boolean adopt(OpenInode open) {
    Optional<FileEntries> fileEntries = take(open.file().inode());
    fileEntries.ifPresent(entries -> adopt(open, entries));
    return fileEntries.isPresent();
  }

  private void adopt(OpenInode open, FileEntries entries) {
    WriteMemoryBudget memory = writeBack.memory();
    BufferedWriteSender sender = open.sender(writeBack);
    sender.bypassed();
    for (WriteJournalEntry entry : entries.others()) {
      if (entry.state() == State.ACKNOWLEDGED) {
        open.recovered(entry.request(volume));
        open.content().acknowledged(entry.osd(), entry.incarnation(), true);
        open.content()
            .uncommitted()
            .addAcknowledged(entry.request(volume), memory.adopt(entry), DataWriteBack.NO_ATTEMPT);
      } else {
        sender.recordLoss(
            memory.adopt(entry),
            Errno.EIO,
            "the mount's previous process could not write them to the OSDs");
      }
    }
    for (WriteJournalEntry entry : entries.outdated()) {
      sender.recordLoss(
          memory.adopt(entry),
          Errno.EIO,
          "another mount wrote to the file before they could be replayed");
    }
    if (!entries.unsent().isEmpty()) {
      sender.recover(entries.unsent().stream().map(memory::adopt).toList());
      sender.pump();
    }
  }

  /** Frees the entries of a file that no longer exists. */
  public void deleted(long inode) {
    take(inode)
        .ifPresent(
            entries ->
                List.of(entries.unsent(), entries.outdated(), entries.others())
                    .forEach(group -> group.forEach(WriteJournalEntry::free)));
  }

  /** Leaves the remaining entries to the next mount. */
  public void close() {
    journals.forEach(WriteJournal::close);
  }
}
