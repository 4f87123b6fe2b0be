package io.troupe.osd.set;

import io.troupe.actors.carry.CarryingThread;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.FsException;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.replica.ByteRange;
import io.troupe.lsm.disk.NoSpaceException;
import io.troupe.osd.store.BlockFile;
import io.troupe.osd.store.CopyAwayException;
import io.troupe.osd.store.NoQuorumException;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A segment file that is replicated to all members of a set. A write returns when this node has it,
 * and a sync waits for a majority. Large writes are sent at once; small ones are coalesced and sent
 * with the next sync at the latest. Thread-safe.
 */
final class CopiedFile implements BlockFile {
  private static final Logger LOG = LoggerFactory.getLogger(CopiedFile.class);

  static final int BLOCK = 4096;

  /**
   * The delay before missed blocks are resent. They are resent at once if the other members cannot
   * form a majority.
   */
  private static final int PAUSES_BEFORE_COPIES = 10;

  /** A sync without a quorum fails after this many pauses: five seconds. */
  private static final int PAUSES_BEFORE_BUSY = 100;

  /** The shorter limit if a member is full. It lets another member recover from a lost message. */
  private static final int PAUSES_BEFORE_FULL = 20;

  /** Stands for this node among the members whose writes a sync waits for. */
  private static final NodeId HERE = new NodeId(new UUID(0, 0));

  private final int id;
  private final BlockFile own;
  private final CopiedDisk disk;

  /** Set before a deletion or a change of master. Write errors are then no disk fault. */
  private volatile boolean isClosed;

  private Stretch unsynced = new Stretch();

  /** Small unsynced writes that have not been sent yet. */
  private @Nullable Bundle bundle;

  CopiedFile(int id, BlockFile own, CopiedDisk disk) {
    this.id = id;
    this.own = own;
    this.disk = disk;
  }

  @Override
  public String name() {
    return own.name();
  }

  private static List<NodeId> nodes(List<Copies.Member> members) {
    return members.stream().map(Copies.Member::node).toList();
  }

  @Override
  public void write(long offset, ByteBuffer from) throws IOException {
    disk.requireServing();
    List<Message> messages = new ArrayList<>(2);
    Stretch stretch;
    try {
      stretch = begins(offset, MemorySegment.ofBuffer(from), messages);
    } finally {
      messages.forEach(this::send);
    }
    try {
      own.write(offset, from);
    } catch (NoSpaceException e) {
      throw e;
    } catch (IOException e) {
      throw disk.failed(e);
    } finally {
      stretch.ended(HERE, 0L);
    }
  }

  /**
   * A write for the other members. It must be sent even after a failure, because its {@link
   * Stretch} expects a result for each member.
   *
   * @param copy buffers the data with a given reference count
   * @param drop releases the data if it is sent to no member
   */
  private record Message(
      long offset,
      IntFunction<Buffers.Copy> copy,
      Runnable drop,
      Stretch stretch,
      List<NodeId> members) {}

  /** Registers a write, and adds the messages to send before the local write. */
  private synchronized Stretch begins(long offset, MemorySegment bytes, List<Message> messages) {
    if (bundle == null || !bundle.add(offset, bytes)) {
      seal(messages);
      bundle = Bundle.begin(disk.buffers(), offset, bytes).orElse(null);
      if (bundle == null) {
        messages.add(message(offset, users -> disk.buffers().copy(bytes, users), () -> {}));
      }
    } else if (bundle.isFull()) {
      seal(messages);
    }
    unsynced.begins(location(offset), bytes.byteSize() / BLOCK, HERE);
    return unsynced;
  }

  private Message message(long offset, IntFunction<Buffers.Copy> copy, Runnable drop) {
    List<NodeId> members = nodes(disk.copies().members());
    unsynced.sends(members);
    return new Message(offset, copy, drop, unsynced, members);
  }

  /** Ends the current coalesced write and adds its message. */
  private synchronized void seal(List<Message> messages) {
    Bundle all = bundle;
    if (all != null) {
      messages.add(message(all.offset(), all::copy, all::drop));
      bundle = null;
    }
  }

  private void send(Message message) {
    send(message, member -> {});
  }

  /**
   * Sends a write to each member that is not too slow. Every member eventually gets a result.
   *
   * @param then runs for each member once it has its result
   */
  private void send(Message message, Consumer<NodeId> then) {
    Stretch stretch = message.stretch();
    List<NodeId> ready = new ArrayList<>(message.members().size());
    for (NodeId m : message.members()) {
      if (disk.lanes().enter(m)) {
        ready.add(m);
      } else {
        stretch.ended(m, null); // the member catches up later
        then.accept(m);
      }
    }
    if (ready.isEmpty()) {
      message.drop().run();
      return;
    }
    Buffers.Copy copy;
    try {
      copy = message.copy().apply(ready.size());
    } catch (RuntimeException | OutOfMemoryError e) {
      LOG.warn("segment={} event=not-sent cause=\"{}\"", name(), e.toString());
      for (NodeId m : ready) {
        disk.lanes().leave(m);
        stretch.ended(m, null);
        then.accept(m);
      }
      return;
    }
    for (NodeId m : ready) {
      var unused =
          begun(() -> disk.copies().write(m, id, message.offset(), copy.bytes()))
              .whenComplete(
                  (incarnation, why) -> {
                    copy.release();
                    disk.lanes().leave(m);
                    stretch.ended(m, why == null ? incarnation : null);
                    then.accept(m);
                  });
    }
  }

  /** Starts asynchronous work, and turns an exception into a failed stage. */
  static <T> CompletionStage<T> begun(Supplier<CompletionStage<T>> work) {
    try {
      return work.get();
    } catch (RuntimeException e) {
      LOG.warn("event=not-sent", e);
      return CompletableFuture.failedFuture(e);
    }
  }

  @Override
  public void read(long offset, ByteBuffer into) throws IOException {
    own.read(offset, into);
  }

  /** Sends the coalesced writes first, because they may contain the block that the caller lacks. */
  @Override
  public List<Copy> copies() {
    List<Message> messages = new ArrayList<>(1);
    seal(messages);
    messages.forEach(this::send);
    return disk.copies().members().stream().map(this::copyOf).toList();
  }

  private Copy copyOf(Copies.Member m) {
    return (offset, into) -> {
      // Asked first: a member that completes during the read may still have returned a hole.
      boolean isComplete = disk.holds(m.node(), location(offset + into.remaining()));
      readCopy(m, offset, into);
      return isComplete;
    };
  }

  @Override
  public boolean isKnownToHold(long offset, long length) {
    return disk.hasLocally(location(offset + length));
  }

  private void readCopy(Copies.Member m, long offset, ByteBuffer into) throws IOException {
    try {
      await(disk.copies().read(m.node(), id, offset, MemorySegment.ofBuffer(into)));
    } catch (IOException e) {
      if (isOfDisk(e)) {
        throw e; // the member replied with a disk error
      }
      throw new CopyAwayException(m.isGone(), e);
    }
  }

  @Override
  public void mend(long offset, ByteBuffer good) throws IOException {
    try {
      own.write(offset, good);
    } catch (NoSpaceException e) {
      throw e;
    } catch (IOException e) {
      if (!disk.hasOwn(id)) {
        return; // the segment was deleted during the fetch
      }
      if (!isClosed) {
        disk.failed(e);
      }
      throw e;
    }
    if (disk.hasAll()) { // otherwise the healer syncs it
      disk.forceOwn(id);
    }
  }

  @Override
  public void readFromDisk(long offset, ByteBuffer into) throws IOException {
    own.readFromDisk(offset, into);
  }

  // ---- durable on a majority

  @Override
  public void force() throws IOException {
    List<Message> messages = new ArrayList<>(1);
    Stretch taken = take(messages);
    messages.forEach(this::send);
    if (taken.isEmpty()) {
      return;
    }
    boolean done = false;
    try {
      var unused = await(taken.taken(HERE)); // resends read from the local disk
      Vote vote = new Vote(disk.copies().members());
      Completeness.Sync sync = disk.completeness().sync(taken.first(), taken.end(), vote.others());
      vote.others().forEach(m -> ask(m, taken, vote, sync));
      forceOwn(sync);
      awaitMajority(taken, vote);
      sync.reachedQuorum(); // before the voters are read again: none may leave while others lag
      while (!isMajorityNow(vote)) { // a voter is leaving, so its replica no longer counts
        awaitMajority(taken, vote);
      }
      disk.syncsWithoutQuorum().set(0);
      done = true;
    } finally {
      if (!done) {
        putBack(taken);
      }
    }
  }

  /** Whether a majority of the current voters has synced. False while the voters are unknown. */
  private boolean isMajorityNow(Vote vote) throws IOException {
    int view = disk.copies().view();
    vote.between(disk.copies().members());
    if (view != Copies.UNKNOWN && view == disk.copies().view()) {
      return vote.isMajority();
    }
    disk.requireServing();
    vote.rest(disk.pause());
    return false;
  }

  /**
   * Waits for a majority. During a membership change it also waits briefly for all remaining
   * members, because a leaving one may have the only other copy.
   */
  private void awaitMajority(Stretch taken, Vote vote) throws IOException {
    long begun = System.nanoTime();
    int attempts = 0;
    long copies = begun + PAUSES_BEFORE_COPIES * disk.pause().toNanos();
    boolean waited = false;
    while (!vote.awaitMajority(disk.pause()) || (vote.isChanging() && !waited)) {
      disk.requireServing();
      if (vote.isMajority()) {
        waited = true;
        disk.awaitAll(vote);
      }
      vote.between(disk.copies().members());
      if (vote.mayBeMajority() && System.nanoTime() - copies < 0) {
        continue; // a member with all writes may be about to reply
      }
      for (NodeId m : vote.lacking()) {
        if (!vote.isMajority()) {
          resend(m, taken, vote);
        }
      }
      if (!vote.mayBeMajority()) { // every answer that is still awaited has a timeout of its own
        failIfOverdue(vote, ++attempts, Duration.ofNanos(System.nanoTime() - begun));
      }
    }
  }

  private void failIfOverdue(Vote vote, int attempts, Duration waited) throws NoQuorumException {
    long pauses = disk.pause().isZero() ? attempts : waited.dividedBy(disk.pause());
    boolean isFull = vote.lacksOnlySpace();
    if (pauses >= (isFull ? PAUSES_BEFORE_FULL : PAUSES_BEFORE_BUSY)) {
      LOG.warn("segment={} event=no-quorum members=\"{}\"", name(), vote);
      if (!isFull) {
        disk.syncsWithoutQuorum().incrementAndGet();
      }
      throw new NoQuorumException("too few replicas have synced " + name(), isFull);
    }
  }

  private void forceOwn(Completeness.Sync sync) throws IOException {
    boolean isDurable = false;
    try {
      own.force();
      isDurable = true;
    } catch (IOException e) {
      throw disk.failed(e);
    } finally {
      sync.answered(disk.member().id().node(), isDurable);
    }
  }

  private synchronized Stretch take(List<Message> messages) {
    seal(messages);
    Stretch taken = unsynced;
    unsynced = new Stretch();
    return taken;
  }

  private synchronized void putBack(Stretch taken) {
    unsynced.addAll(taken);
  }

  /** Syncs a member. Even a late reply shows whether the member has all writes. */
  private void ask(NodeId member, Stretch taken, Vote vote, Completeness.Sync sync) {
    var unused =
        taken
            .taken(member)
            .thenCompose(
                incarnation ->
                    incarnation.isPresent()
                        ? begun(() -> disk.copies().sync(member, id))
                            .thenApply(incarnation.get()::equals)
                        : CompletableFuture.completedFuture(false))
            .whenComplete(
                (has, failure) -> {
                  boolean all = failure == null && has;
                  sync.answered(member, all);
                  vote.said(member, all);
                });
  }

  private long location(long offset) {
    return location(id, offset);
  }

  static long location(int segment, long offset) {
    return (long) segment << 32 | offset / BLOCK;
  }

  /** Sends the blocks of this sync again to a member that missed some, and syncs them there. */
  private void resend(NodeId member, Stretch taken, Vote vote) {
    try {
      vote.said(
          member, disk.resend().to(member, id, own, taken.written(), () -> !vote.isMajority()));
    } catch (IOException e) {
      LOG.debug("segment={} member={} event=not-synced cause={}", name(), member, e.getMessage());
      if (e.getCause() instanceof NoSpaceException
          || (e.getCause() instanceof FsException f && f.errno() == Errno.ENOSPC)) {
        vote.refusedAsFull(member);
      } else {
        vote.said(member, false);
      }
    }
  }

  static <T> T await(CompletionStage<T> stage) throws IOException {
    CarryingThread.beforeWaiting();
    try {
      return stage.toCompletableFuture().join();
    } catch (CompletionException e) {
      Throwable cause = e.getCause() == null ? e : e.getCause();
      throw new IOException(String.valueOf(cause.getMessage()), cause);
    }
  }

  /** Whether the member replied with an error of its disk. */
  static boolean isOfDisk(IOException e) {
    return e.getCause() instanceof FsException f && f.errno() == Errno.EIO;
  }

  // ---- operations without a quorum

  @Override
  public void beginWriteOut(long offset, long length) {
    own.beginWriteOut(offset, length);
  }

  @Override
  public void punch(long offset, long length) throws IOException {
    punch(List.of(new ByteRange(offset, length)));
  }

  @Override
  public void punch(List<ByteRange> ranges) throws IOException {
    disk.requireServing();
    List<Message> messages = new ArrayList<>(1);
    freed(ranges, messages);
    // A free takes another route. If it overtook the writes, they would allocate the space again.
    Consumer<NodeId> free = m -> disk.copies().free(m, id, ranges);
    messages.forEach(m -> send(m, free));
    own.punch(ranges);
    if (messages.isEmpty()) {
      nodes(disk.copies().members()).forEach(free);
    }
  }

  private synchronized void freed(List<ByteRange> ranges, List<Message> messages) {
    for (ByteRange r : ranges) {
      if (bundle != null && bundle.overlaps(r.offset(), r.length())) {
        seal(messages);
      }
      unsynced.freed(location(r.offset()), r.length() / BLOCK);
    }
  }

  @Override
  public long sizeBytes() throws IOException {
    return own.sizeBytes();
  }

  /** Discards the coalesced writes that no sync has taken. */
  private synchronized void drop() {
    if (bundle != null) {
      bundle.drop();
      bundle = null;
    }
  }

  @Override
  public void close() throws IOException {
    isClosed = true;
    drop();
    own.close();
  }
}
