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
 * A segment of which each member of a set has a copy. A write returns when this node has it; a sync
 * waits for a majority. Large writes go to the others at once, small ones together, with the next
 * sync at the latest. Thread-safe.
 */
final class CopiedFile implements BlockFile {
  private static final Logger LOG = LoggerFactory.getLogger(CopiedFile.class);

  static final int BLOCK = 4096;

  /** Who lacks something is given it at once only where the others cannot be a majority. */
  private static final int PAUSES_BEFORE_COPIES = 10;

  /** A sync without a quorum fails after so many pauses: five seconds. */
  private static final int PAUSES_BEFORE_BUSY = 100;

  /** The same if a member is full. It lets another member recover from a lost message. */
  private static final int PAUSES_BEFORE_FULL = 20;

  /** This node among those that have to have written something before it is synced. */
  private static final NodeId HERE = new NodeId(new UUID(0, 0));

  private final int id;
  private final BlockFile own;
  private final CopiedDisk disk;

  /** It is about to be deleted, or another one serves: that it takes nothing is no failure. */
  private volatile boolean isClosed;

  private Stretch unsynced = new Stretch();

  /** Small writes among those, which were not sent yet. */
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
   * To be sent, whatever else fails: its stretch counts on an answer of each of these members.
   *
   * @param copy makes one for so many users
   * @param drop instead of that
   */
  private record Message(
      long offset,
      IntFunction<Buffers.Copy> copy,
      Runnable drop,
      Stretch stretch,
      List<NodeId> members) {}

  /** Adds what is to be sent before the write itself. */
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

  /** What was written so far waits for no more. */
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
   * To each that is not too slow; whatever happens, all of them are done with it sometime.
   *
   * @param then for each of them when it is
   */
  private void send(Message message, Consumer<NodeId> then) {
    Stretch stretch = message.stretch();
    List<NodeId> ready = new ArrayList<>(message.members().size());
    for (NodeId m : message.members()) {
      if (disk.lanes().enter(m)) {
        ready.add(m);
      } else {
        stretch.ended(m, null); // it is given that later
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

  /** What cannot even be begun has failed. */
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

  /** Whoever asks them misses something here, which may be among what they have not got yet. */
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
        throw e; // its disk has answered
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
        return; // nothing in it was needed any more while others were asked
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
      var unused = await(taken.taken(HERE)); // what others lack is copied from here
      Vote vote = new Vote(disk.copies().members());
      Completeness.Sync sync = disk.completeness().sync(taken.first(), taken.end(), vote.others());
      vote.others().forEach(m -> ask(m, taken, vote, sync));
      forceOwn(sync);
      awaitMajority(taken, vote);
      sync.reachedQuorum(); // before the voters are read again: none may leave while others lag
      while (!isMajorityNow(vote)) { // one of them has begun to leave, and takes its copy along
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

  /** Among those of whom it is known that they vote. */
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
   * While members come and go those who are to stay are waited for a moment longer: who goes may
   * take the only other copy along.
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
        continue; // somebody who has everything may be about to say so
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

  /** Where a sync is late it still tells whether the member has everything. */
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

  /** Whether the member has answered, and its disk is to blame. */
  static boolean isOfDisk(IOException e) {
    return e.getCause() instanceof FsException f && f.errno() == Errno.EIO;
  }

  // ---- what need not be heard of by all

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
    // By another way, on which it would overtake them: they would take the room again.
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

  /** Nobody needs what no sync has taken. */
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
