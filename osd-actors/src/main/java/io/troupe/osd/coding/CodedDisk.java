package io.troupe.osd.coding;

import io.troupe.actors.directory.RecoveryReserve;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.replica.ReplicaScrubResult;
import io.troupe.lsm.StoreException;
import io.troupe.osd.store.ObjectIndexRecordStore;
import io.troupe.osd.store.OsdDiskReserveGuard;
import io.troupe.osd.store.ReferencedBlockIndex;
import io.troupe.osd.store.ReplicaRepairContext;
import io.troupe.osd.store.ReplicaUnreachableException;
import io.troupe.osd.store.SegmentDisk;
import io.troupe.osd.store.SegmentFileHandle;
import io.troupe.transport.ReadRedirect;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The master's view of a coded set's segments. Writes go to the replicated disk as in any set;
 * reads of a coded segment go to its shards. Thread-safe.
 */
public final class CodedDisk implements SegmentDisk {
  /** Keeps the record of a stripe within a proposal of the set's log. */
  static final long MAX_SEGMENT_BYTES = 256L << 20;

  private static final Logger LOG = LoggerFactory.getLogger(CodedDisk.class);

  private final SegmentDisk replicated;
  private final StripeReader reader;
  private final SegmentChanges changes = new SegmentChanges();
  private volatile boolean isFreeingSpace;

  /** The store's open files of the segments that are not coded. */
  private final Map<Integer, CodedSegmentFile> uncoded = new ConcurrentHashMap<>();

  /**
   * Wraps the replicated disk of a set.
   *
   * @param records the set's index
   * @param rules all of them, except in tests
   */
  public CodedDisk(
      SegmentDisk replicated,
      ObjectIndexRecordStore records,
      ShardClient client,
      ShardBufferPool pool,
      Set<CodingSafetyRule> rules) {
    this.replicated = replicated;
    this.reader =
        new StripeReader(new StripeIndex(records), client, pool, new ShardFaults(), rules);
  }

  /**
   * Limits the segments on a small disk, so that its recovery reserve has room to code them again.
   */
  public static long maxSegmentBytes(long capacityBytes) {
    long kept =
        OsdDiskReserveGuard.Purpose.RECOVERY.keptBytes(RecoveryReserve.bytes(capacityBytes));
    return Math.clamp(kept / Stripe.ROW * Stripe.ROW, Stripe.ROW, MAX_SEGMENT_BYTES);
  }

  StripeReader reader() {
    return reader;
  }

  SegmentChanges changes() {
    return changes;
  }

  Optional<StripeIndex.Loaded> loadStripe(int segment) throws IOException {
    try {
      return reader.index().load(segment);
    } catch (StoreException e) {
      throw unreadableRecord(e);
    }
  }

  void readVerified(int segment, long offset, MemorySegment into) throws IOException {
    try {
      reader.readVerified(segment, offset, into);
    } catch (StoreException e) {
      throw unreadableRecord(e);
    }
  }

  /** Another member may be able to read the record, in which case the client must retry. */
  private static IOException unreadableRecord(StoreException e) {
    IOException failure = new IOException(e.getMessage(), e);
    return e.kind() == StoreException.Kind.OVERLOADED
        ? new ReplicaUnreachableException(false, failure)
        : failure;
  }

  /** Opens a segment for the coder, apart from the store's own handle. */
  SegmentFileHandle openSource(int id) throws IOException {
    return new CodedSegmentFile(
        id, this, loadStripe(id).isPresent() ? Optional.empty() : replicated.find(id));
  }

  void onCoded(int id) {
    CodedSegmentFile file = uncoded.remove(id);
    try {
      if (file != null) {
        file.onCoded();
      }
    } catch (IOException e) {
      LOG.warn("objects={} segment={} event=not-closed cause=\"{}\"", name(), id, e.getMessage());
    }
  }

  void closed(CodedSegmentFile file) {
    uncoded.remove(file.id(), file);
  }

  /** Where the blocks of a read are stored. */
  public sealed interface Location {}

  /** No block lies in a coded segment, so the members have copies of all. */
  public record InCopies() implements Location {}

  /** Some blocks are coded, and no single reachable OSD has all blocks. */
  public record Scattered() implements Location {}

  /**
   * One OSD has all blocks in its shards, where a client can fetch them itself.
   *
   * @param runs blocks of shard files, whose numbers stand in place of segment numbers
   */
  public record ShardRuns(NodeId osd, List<ReadRedirect.BlockRun> runs) implements Location {}

  /** Locates runs of segments. */
  public Location locate(List<ReadRedirect.BlockRun> runs) {
    Set<NodeId> osds = new HashSet<>();
    List<ReadRedirect.BlockRun> located = new ArrayList<>();
    for (ReadRedirect.BlockRun run : runs) {
      Optional<StripeIndex.Loaded> stripe = reader.index().load(run.segment());
      if (stripe.isEmpty()) {
        continue;
      }
      List<StripeContents.Piece> pieces =
          stripe.get().contents().locate(run.firstBlock(), run.checksums().length);
      if (pieces.isEmpty() || pieces.getFirst().blocks() != run.checksums().length) {
        return new Scattered();
      }
      Stripe.Shard shard = stripe.get().stripe().shards().get(pieces.getFirst().shard());
      if (!reader.isUsable(shard) || reader.client().slowOsds().isSuspect(shard.osd())) {
        return new Scattered();
      }
      osds.add(shard.osd());
      located.add(
          new ReadRedirect.BlockRun(
              shard.file(), pieces.getFirst().blockInShard(), run.checksums()));
    }
    if (located.isEmpty()) {
      return new InCopies();
    }
    return located.size() == runs.size() && osds.size() == 1
        ? new ShardRuns(osds.iterator().next(), located)
        : new Scattered();
  }

  @Override
  public CodedCheck checkCoded(ReferencedBlockIndex.Entry object) {
    return new StripeChecker(reader).check(object);
  }

  @Override
  public SegmentFileHandle create(int id) throws IOException {
    return track(id, replicated.create(id));
  }

  @Override
  public SegmentFileHandle open(int id) throws IOException {
    return loadStripe(id).isPresent()
        ? new CodedSegmentFile(id, this, Optional.empty())
        : track(id, replicated.open(id));
  }

  @Override
  public Optional<SegmentFileHandle> find(int id) throws IOException {
    return loadStripe(id).isPresent()
        ? Optional.of(open(id))
        : replicated.find(id).map(file -> track(id, file));
  }

  private SegmentFileHandle track(int id, SegmentFileHandle file) {
    CodedSegmentFile wrapped = new CodedSegmentFile(id, this, Optional.of(file));
    uncoded.put(id, wrapped);
    return wrapped;
  }

  /** A stripe is removed by the coder's next scan. */
  @Override
  public void delete(int id) throws IOException {
    changes.freed(id, 0, (int) (MAX_SEGMENT_BYTES / Stripe.BLOCK));
    if (loadStripe(id).isEmpty()) {
      replicated.delete(id);
    }
  }

  @Override
  public String name() {
    return replicated.name();
  }

  @Override
  public boolean isReplicated() {
    return true;
  }

  @Override
  public boolean isComplete() {
    return replicated.isComplete();
  }

  @Override
  public Optional<ReplicaRepairContext> memberCopy() {
    return replicated.memberCopy();
  }

  @Override
  public ReplicaScrubResult checkCopies(FileId file, long from, long below, int objects, int lost) {
    return replicated.checkCopies(file, from, below, objects, lost);
  }

  @Override
  public boolean allowsOverwrite() {
    return false;
  }

  @Override
  public Optional<byte[]> readNote(String note) throws IOException {
    return replicated.readNote(note);
  }

  @Override
  public void writeNote(String note, byte[] bytes) throws IOException {
    replicated.writeNote(note, bytes);
  }

  @Override
  public void removeNote(String note) throws IOException {
    replicated.removeNote(note);
  }

  @Override
  public List<Integer> list() throws IOException {
    return replicated.list();
  }

  @Override
  public long freeBytes() throws IOException {
    return replicated.freeBytes();
  }

  @Override
  public long totalBytes() throws IOException {
    return replicated.totalBytes();
  }

  @Override
  public long peerFreeBytes() {
    return replicated.peerFreeBytes();
  }

  @Override
  public boolean isFreeingSpace() {
    return isFreeingSpace;
  }

  void setFreeingSpace(boolean isFreeing) {
    isFreeingSpace = isFreeing;
  }
}
