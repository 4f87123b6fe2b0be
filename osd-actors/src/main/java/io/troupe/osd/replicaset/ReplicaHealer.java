package io.troupe.osd.replicaset;

import io.troupe.actors.id.NodeId;
import io.troupe.osd.store.RecoverySourcePeer;
import io.troupe.osd.store.ReferencedBlockIndex;
import io.troupe.osd.store.ReplicaBlockRepairer;
import io.troupe.osd.store.ReplicaHealingCheckpoint;
import io.troupe.osd.store.ReplicaRepairContext;
import io.troupe.osd.store.SegmentIndex;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Arrays;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps one copy of a set complete, from the copy's own index.
 *
 * <p>A <em>pass</em> covers the locations from the watermark to the master's latest {@link
 * ReplicaHealingCheckpoint}. Each referenced block in that range must have been received and
 * synced; otherwise it is verified, and fetched if necessary. The watermark then advances. A pass
 * looks only at the {@link RecentlyChangedObjects}, unless the process has just started or is far
 * behind. It then takes the objects from the {@link SegmentIndex}. Only a backfill, or a set
 * without that index, reads all objects.
 *
 * <p>It has no thread or clock. One thread calls {@link #step}, and any may read the progress.
 */
final class ReplicaHealer {
  private static final Logger LOG = LoggerFactory.getLogger(ReplicaHealer.class);

  /**
   * The position of an unfinished scan: {@code | from (i64) | below (i64) | bytes (i64) | key |}.
   */
  private static final String SCAN_NOTE = "backfill";

  /** The id under which this copy takes part in the set's log. */
  private static final String MEMBER_NOTE = "member";

  /** Saving costs two syncs. A restart verifies again what was written since. */
  private static final long SAVE_NANOS = Duration.ofSeconds(15).toNanos();

  /** A burst ends with syncs, so it covers more objects than a step of other work. */
  private static final int STEPS_PER_BURST = 4;

  /** Bounds the keys that a pass takes from the segment index. */
  private static final int BURSTS_PER_PAGE = 16;

  /** How much a step retries while no peer returns. */
  private static final long PROBE_BYTES = 1 << 20;

  /** While all awaited peers are offline, a retry only finds objects that were deleted. */
  private static final long PROBE_NANOS = Duration.ofSeconds(5).toNanos();

  /** The objects to examine for a range of locations: a list of keys, or else the whole index. */
  private static final class Pass {
    final long below;
    final Optional<List<byte[]>> keys;
    int done;
    byte[] next = new byte[0];

    /** Whether the keys are back references. */
    boolean isIndexed;

    /** Whether it visits all objects with blocks above its range too. */
    boolean findsRecent;

    Pass(long below, Optional<List<byte[]>> keys) {
      this.below = below;
      this.keys = keys;
    }
  }

  /**
   * The result of a step.
   *
   * @param bytes how much was read or fetched
   * @param hasMore whether another step would make progress at once
   */
  record Burst(long bytes, boolean hasMore) {
    static final Burst IDLE = new Burst(0, false);
  }

  private record Published(long copy, ReplicaStatusReport.Progress progress) {}

  private final LocalReplicaDisk local;
  private final ReplicaRepairContext stored;
  private final ReferencedBlockIndex index;
  private final RecentlyChangedObjects recent;
  private final byte[] member;
  private final int objectsPerBurst;

  /** Objects that lack blocks, with the unreachable peers that may have them. */
  private final Map<ByteBuffer, Set<NodeId>> unresolved = new LinkedHashMap<>();

  /** Lost peers that may have blocks of more objects than are tracked. */
  private final Set<NodeId> skipped = new HashSet<>();

  private @Nullable ReplicaWatermark state;
  private @Nullable Pass pass;

  /** Whether the recent objects include those that were in the index before this process began. */
  private boolean hasScanned;

  /** Whether the last retry resolved an object. */
  private boolean isResolving;

  private OptionalLong retriedAt = OptionalLong.empty();
  private long completeTo;
  private long examinedTo;
  private long scannedBytes;
  private OptionalLong savedAt = OptionalLong.empty();
  private volatile Published published = new Published(0, ReplicaStatusReport.Progress.to(0));

  ReplicaHealer(
      LocalReplicaDisk local,
      ReplicaRepairContext stored,
      RecentlyChangedObjects recent,
      String member) {
    this.local = local;
    this.stored = stored;
    this.index = stored.index();
    this.recent = recent;
    this.member = member.getBytes(StandardCharsets.UTF_8);
    this.objectsPerBurst = STEPS_PER_BURST * stored.objectsPerStep();
  }

  ReplicaStatusReport.Progress progress() {
    return published.progress();
  }

  /** Returns the progress, or none if the directory has been replaced since the last step. */
  ReplicaStatusReport.Progress progressOf(ReplicaWatermark current) {
    Published last = published;
    return last.copy() == current.replicaId()
        ? last.progress()
        : ReplicaStatusReport.Progress.to(0);
  }

  /** Does one burst of work. After a failure, nothing of the burst counts. */
  Burst step(long maxBytes, long now) throws IOException {
    ReplicaWatermark seen = readState();
    try {
      // Read before the recent objects, which then include all that the checkpoint covers.
      Optional<ReplicaHealingCheckpoint> checkpoint = index.checkpoint();
      Burst retried = retry(maxBytes, now);
      if (pass == null && checkpoint.isPresent()) {
        begin(checkpoint.get().settled());
      }
      Burst burst = pass == null || mustWait() ? Burst.IDLE : advance(pass, maxBytes);
      if (isResolved()) {
        completeTo = examinedTo;
        local.forgetBelow(completeTo);
      }
      save(seen, now);
      return new Burst(retried.bytes() + burst.bytes(), retried.hasMore() || burst.hasMore());
    } finally {
      publish(seen);
    }
  }

  private void publish(ReplicaWatermark of) {
    published =
        new Published(
            of.replicaId(),
            new ReplicaStatusReport.Progress(completeTo, examinedTo, awaited(), scannedBytes));
  }

  private Set<NodeId> awaited() {
    Set<NodeId> awaited = new HashSet<>(skipped);
    unresolved.values().forEach(awaited::addAll);
    return awaited;
  }

  /** The current state of the awaited peers that are still members. */
  private Stream<RecoverySourcePeer> awaitedPeers() {
    Set<NodeId> awaited = awaited();
    return stored.role().peers().stream()
        .filter(recoverySource -> awaited.contains(recoverySource.node()));
  }

  private boolean isResolved() {
    return unresolved.isEmpty() && skipped.isEmpty();
  }

  private boolean mustWait() {
    return unresolved.size() >= objectsPerBurst
        && awaitedPeers().anyMatch(recoverySource -> !recoverySource.isLost());
  }

  // ---- the watermark

  private ReplicaWatermark readState() throws IOException {
    ReplicaWatermark before = state;
    ReplicaWatermark now = ReplicaWatermark.of(local, local.incarnation());
    if (before != null
        && (before.replicaId() != now.replicaId() || before.generation() > now.generation())) {
      LOG.warn("objects={} event=copy-is-older", local.name());
      local.forgetAll();
      restartAt(0);
      publish(now);
      state = null;
    }
    if (state == null) {
      now = admit();
      restartAt(now.completeTo());
      resumeScan();
      publish(now);
    } else if (now.completeTo() > examinedTo) { // a master of an older release has filled it
      restartAt(now.completeTo());
    }
    state = now;
    return now;
  }

  /** A copy that outlives its membership is verified again: the set's history may have changed. */
  private ReplicaWatermark admit() throws IOException {
    Optional<byte[]> known = local.readNote(MEMBER_NOTE);
    if (known.filter(id -> Arrays.equals(id, member)).isEmpty()) {
      if (known.isPresent()) {
        ReplicaWatermark old = ReplicaWatermark.of(local, local.incarnation());
        local.removeNote(SCAN_NOTE);
        ReplicaWatermark.advance(local, old, old.withWatermark(0));
      }
      local.writeNote(MEMBER_NOTE, member);
    }
    return ReplicaWatermark.of(local, local.incarnation());
  }

  private void restartAt(long location) {
    completeTo = location;
    examinedTo = location;
    pass = null;
    unresolved.clear();
    skipped.clear();
    recent.forgetBelow(location);
  }

  private void save(ReplicaWatermark seen, long now) throws IOException {
    if (savedAt.isPresent() && now - savedAt.getAsLong() < SAVE_NANOS) {
      return;
    }
    if (completeTo > seen.completeTo()) {
      savedAt = OptionalLong.of(now);
      ReplicaWatermark.advance(local, seen, seen.withWatermark(completeTo));
    }
    Pass scan = pass;
    if (scan != null && scan.keys.isEmpty() && isResolved()) {
      savedAt = OptionalLong.of(now);
      ByteBuffer note = ByteBuffer.allocate(3 * Long.BYTES + scan.next.length);
      note.putLong(examinedTo).putLong(scan.below).putLong(scannedBytes).put(scan.next);
      local.writeNote(SCAN_NOTE, note.array());
    }
  }

  private void resumeScan() throws IOException {
    ByteBuffer note = ByteBuffer.wrap(local.readNote(SCAN_NOTE).orElse(new byte[0]));
    if (note.remaining() < 3 * Long.BYTES || note.getLong() != examinedTo) {
      return;
    }
    Pass scan = new Pass(note.getLong(), Optional.empty());
    // After a power failure the index may not have reached that checkpoint again.
    if (scan.below <= index.checkpoint().map(ReplicaHealingCheckpoint::settled).orElse(0L)) {
      scannedBytes = note.getLong();
      scan.next = new byte[note.remaining()];
      note.get(scan.next);

      pass = scan;
    }
  }

  // ---- passes

  private void begin(long settled) {
    if (settled <= examinedTo && hasScanned) {
      return;
    }
    long below = Math.max(settled, examinedTo);
    Optional<List<byte[]>> keys = hasScanned ? recent.from(examinedTo) : Optional.empty();
    Pass next;
    if (keys.isPresent()) {
      next =
          new Pass(below, keys.map(all -> all.stream().sorted(Arrays::compareUnsigned).toList()));
    } else if (examinedTo > 0 && index.segments().isComplete()) {
      next = indexedPass(below);
    } else {
      next = new Pass(below, keys);
      next.findsRecent = true;
      scannedBytes = 0;
    }
    pass = next;
    recent.forgetBelow(next.below);
  }

  /** Covers the next segments above the watermark, and may end before the given location. */
  private Pass indexedPass(long below) {
    SegmentIndex.Page page =
        index
            .segments()
            .objectsFrom(
                LongRangeSet.segment(examinedTo),
                BURSTS_PER_PAGE * objectsPerBurst,
                LongRangeSet.segment(below));
    boolean isLast = page.nextSegment().isEmpty();
    Pass next =
        new Pass(
            isLast ? below : ReplicatedSegmentFile.location(page.nextSegment().getAsInt(), 0),
            Optional.of(page.keys()));
    next.isIndexed = true;
    next.findsRecent = isLast;
    return next;
  }

  private Burst advance(Pass current, long maxBytes) throws IOException {
    List<List<ReferencedBlockIndex.Entry>> objects =
        current.keys.isPresent()
            ? load(current.keys.get().stream().skip(current.done), current.isIndexed)
            : index.scan(current.next, objectsPerBurst).stream().map(List::of).toList();
    Examined examined = examine(objects, examinedTo, current.below, maxBytes);
    for (ReplicaBlockRepairer.Outcome outcome : examined.outcomes()) {
      remember(outcome);

      current.next = outcome.object().successor();
      if (current.keys.isEmpty() || current.isIndexed) {
        recent.add(outcome.object());
        outcome
            .object()
            .forEachRun((from, to) -> scannedBytes += (to - from) * ReplicatedSegmentFile.BLOCK);
      }
    }
    current.done += examined.objects();
    if (objects.size() < objectsPerBurst && examined.objects() == objects.size()) {
      examinedTo = current.below;
      hasScanned |= current.findsRecent;
      pass = null;
    }
    return new Burst(examined.bytes(), true);
  }

  private List<List<ReferencedBlockIndex.Entry>> load(Stream<byte[]> keys, boolean isIndexed) {
    return keys.limit(objectsPerBurst)
        .map(isIndexed ? index::withAllVersions : index::withVersions)
        .toList();
  }

  /** The outcomes of as many objects as fit into a burst. */
  private record Examined(int objects, List<ReplicaBlockRepairer.Outcome> outcomes, long bytes) {}

  private Examined examine(
      List<List<ReferencedBlockIndex.Entry>> objects, long from, long below, long maxBytes)
      throws IOException {
    long incarnation = local.incarnation();
    try (ReplicaBlockRepairer repair = new ReplicaBlockRepairer(stored, completeTo)) {
      int done = 0;
      for (; done < objects.size() && repair.bytes() < maxBytes; done++) {
        for (ReferencedBlockIndex.Entry record : objects.get(done)) {
          repair.add(record, from, below, local::isDurable);
        }
      }
      List<ReplicaBlockRepairer.Outcome> outcomes = repair.finish(true);
      if (incarnation != local.incarnation()) {
        throw new IOException("a disk sync failed while this replica's blocks were being verified");
      }
      return new Examined(done, outcomes, repair.bytes());
    }
  }

  /** A block that no member has is lost, and keeps no copy from being complete. */
  private void remember(ReplicaBlockRepairer.Outcome outcome) {
    List<NodeId> peers = outcome.unreachable().stream().map(RecoverySourcePeer::node).toList();
    if (peers.isEmpty()) {
      return;
    }
    if (outcome.mustWait() || unresolved.size() < objectsPerBurst) {
      unresolved
          .computeIfAbsent(ByteBuffer.wrap(outcome.object().key()), key -> new HashSet<>())
          .addAll(peers);
    } else {
      skipped.addAll(peers);
    }
  }

  /** Asks again for the blocks that unreachable peers may have. */
  private Burst retry(long maxBytes, long now) throws IOException {
    if (isResolved()) {
      return Burst.IDLE;
    }
    List<RecoverySourcePeer> members =
        stored.role().peers().stream()
            .filter(recoverySource -> skipped.contains(recoverySource.node()))
            .toList();
    skipped.retainAll(members.stream().map(RecoverySourcePeer::node).toList());
    if (members.stream().anyMatch(recoverySource -> !recoverySource.isLost())) {
      restartAt(completeTo);
    }
    boolean isDue = retriedAt.isEmpty() || now - retriedAt.getAsLong() >= PROBE_NANOS;
    if (!isDue && !isResolving && awaitedPeers().noneMatch(RecoverySourcePeer::isOnline)) {
      return Burst.IDLE;
    }
    retriedAt = OptionalLong.of(now);
    int before = unresolved.size();
    Examined examined =
        examine(
            load(unresolved.keySet().stream().map(ByteBuffer::array), false),
            completeTo,
            pass == null ? examinedTo : pass.below,
            isResolving ? maxBytes : Math.min(maxBytes, PROBE_BYTES));
    for (ReplicaBlockRepairer.Outcome outcome : examined.outcomes()) {
      unresolved.remove(ByteBuffer.wrap(outcome.object().key()));
      remember(outcome);
    }
    isResolving = unresolved.size() < before;
    return new Burst(examined.bytes(), isResolving);
  }
}
