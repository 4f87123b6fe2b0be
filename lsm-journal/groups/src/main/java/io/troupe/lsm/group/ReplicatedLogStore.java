package io.troupe.lsm.group;

import io.troupe.lsm.Cursor;
import io.troupe.lsm.Durability;
import io.troupe.lsm.Index;
import io.troupe.lsm.KeyRange;
import io.troupe.lsm.Reader;
import io.troupe.lsm.Snapshot;
import io.troupe.lsm.StoreException;
import io.troupe.lsm.WriteBatch;
import io.troupe.lsm.replicated.GroupMemberId;
import io.troupe.lsm.replicated.LogEpochIndex;
import io.troupe.lsm.replicated.LogPosition;
import io.troupe.lsm.replicated.ReplicatedLogEntry;
import io.troupe.lsm.replicated.VoterConfiguration;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * Stores a group's log and its metadata. This class reads records and fills batches, which callers
 * commit.
 *
 * <pre>
 * index group.log:   group u64, index u64 → entry ({@link LogEntryFormat})
 * index group.state: group u64, 'p' → promise; 'a' → applied; 'b' → base; 'i' → installing;
 *                    'r' → nothing: being removed; 'n' → name; 'm' → member: text in UTF-8
 * </pre>
 *
 * <p>The base is the position before the first retained entry. The <em>installing</em> marker means
 * that the ranges are invalid while a staged snapshot ({@link SnapshotStagingArea}) replaces them.
 * The <em>being removed</em> marker means that the group no longer exists and its remaining records
 * are being deleted.
 */
final class ReplicatedLogStore {

  /** Prefix of the index names that applications must not use. */
  static final String RESERVED = "group.";

  private static final String LOG = RESERVED + "log";
  private static final String STATE = RESERVED + "state";
  private static final byte PROMISE = 'p';
  private static final byte APPLIED = 'a';
  private static final byte BASE = 'b';
  private static final byte INSTALLING = 'i';
  private static final byte REMOVING = 'r';
  private static final byte NAME = 'n';
  private static final byte MEMBER = 'm';

  private static final byte[] NOTHING = {};

  private final ReplicationGroupBackingStore store;
  private final ReplicationGroupId group;
  private final Index log;
  private final Index state;

  ReplicatedLogStore(ReplicationGroupBackingStore store, ReplicationGroupId group) {
    this.store = store;
    this.group = group;
    this.log = store.index(LOG);
    this.state = store.index(STATE);
  }

  /**
   * Durably creates an empty log, unless one exists. Blocks.
   *
   * @throws IllegalStateException if the group is being removed
   */
  void create(VoterConfiguration first) {
    create(new LogPositionWithMembership(LogPosition.START, first), batch -> {});
  }

  /**
   * Like {@link #create(VoterConfiguration)}, but starts the log after the position that the ranges
   * already reflect.
   *
   * @param more adds writes to the same batch
   */
  void create(LogPositionWithMembership start, Consumer<WriteBatch> more) {
    try (Snapshot now = store.snapshot()) {
      checkNotBeingRemoved(now);
      if (now.get(state, stateKey(BASE)).isPresent()) {
        return;
      }
    }
    // Use the reserve: the batch is small, and needed to replace members, perhaps because of a full
    // disk.
    var batch =
        new WriteBatch()
            .put(state, stateKey(BASE), ReplicatedLogMetadataFormat.position(start))
            .reclaiming();
    applied(batch, start);
    more.accept(batch);
    store.commitAndWait(batch, Durability.SYNC);
  }

  // ---- writes

  void promise(WriteBatch batch, long epoch) {
    batch.put(state, stateKey(PROMISE), ReplicatedLogMetadataFormat.promise(epoch));
  }

  void put(WriteBatch batch, ReplicatedLogEntry entry) {
    batch.put(log, logKey(entry.index()), LogEntryFormat.encode(entry));
  }

  /** Removes the entries from an index on. */
  void truncate(WriteBatch batch, long from) {
    batch.deleteRange(log, logKey(from), endOfLog());
  }

  void applied(WriteBatch batch, LogPositionWithMembership at) {
    batch.put(state, stateKey(APPLIED), ReplicatedLogMetadataFormat.position(at));
  }

  /** Removes the applied entries up to the new base. */
  void drop(WriteBatch batch, LogPositionWithMembership base) {
    batch.deleteRange(log, logKey(0), logKey(base.index() + 1));
    batch.put(state, stateKey(BASE), ReplicatedLogMetadataFormat.position(base));
  }

  /** Marks the ranges as invalid until the snapshot is installed. */
  void markInstalling(WriteBatch batch, LogPositionWithMembership at) {
    batch.put(state, stateKey(INSTALLING), ReplicatedLogMetadataFormat.position(at));
  }

  /**
   * Records that the ranges hold the snapshot at the given position.
   *
   * @param keepSuffix whether the entries after that position remain valid
   */
  void installed(WriteBatch batch, LogPositionWithMembership at, boolean keepSuffix) {
    drop(batch, at);
    if (!keepSuffix) {
      truncate(batch, 0);
    }
    applied(batch, at);
    batch.delete(state, stateKey(INSTALLING));
  }

  /** Marks the group as no longer existing. */
  void markRemoving(WriteBatch batch) {
    batch.put(state, stateKey(REMOVING), NOTHING);
  }

  /** Removes the log and all its metadata, including the removal marker. */
  void remove(WriteBatch batch) {
    truncate(batch, 0);
    batch.deleteRange(state, firstKey(), endOfLog());
  }

  /** Records the application's name for the group. */
  void putName(WriteBatch batch, String name) {
    batch.put(state, stateKey(NAME), name.getBytes(StandardCharsets.UTF_8));
  }

  /** Records the local member's id. */
  void member(WriteBatch batch, GroupMemberId member) {
    batch.put(state, stateKey(MEMBER), member.value().getBytes(StandardCharsets.UTF_8));
  }

  // ---- reads

  /** The local member's id, if one was recorded. */
  Optional<GroupMemberId> member(Reader reader) {
    return reader
        .get(state, stateKey(MEMBER))
        .map(name -> new GroupMemberId(new String(name, StandardCharsets.UTF_8)));
  }

  /** The named groups of a store, including those being removed. */
  static Map<ReplicationGroupId, String> names(ReplicationGroupBackingStore store) {
    Map<ReplicationGroupId, String> found = new HashMap<>();
    try (Snapshot now = store.snapshot();
        Cursor all = now.cursor(store.index(STATE), KeyRange.all())) {
      while (all.next()) {
        ByteBuffer key = ByteBuffer.wrap(all.key());
        long group = key.getLong();
        if (key.get() == NAME) {
          found.put(new ReplicationGroupId(group), new String(all.value(), StandardCharsets.UTF_8));
        }
      }
    }
    return found;
  }

  /** Whether anything is left of the group, also while it is being removed. */
  boolean exists(Reader reader) {
    return reader.get(state, stateKey(BASE)).isPresent() || isBeingRemoved(reader);
  }

  /** Whether the group exists and is not being removed. */
  boolean isLive() {
    try (Snapshot now = store.snapshot()) {
      return exists(now) && !isBeingRemoved(now);
    }
  }

  boolean isBeingRemoved(Reader reader) {
    return reader.get(state, stateKey(REMOVING)).isPresent();
  }

  boolean isInstalling(Reader reader) {
    return reader.get(state, stateKey(INSTALLING)).isPresent();
  }

  private void checkNotBeingRemoved(Reader reader) {
    if (isBeingRemoved(reader)) {
      throw new IllegalStateException(
          group + " no longer exists in this store: its removal is not finished");
    }
  }

  /** The applied position that the reader sees; empty if the ranges are invalid. */
  Optional<LogPositionWithMembership> applied(Reader reader) {
    return isInstalling(reader) ? Optional.empty() : position(reader, APPLIED);
  }

  /**
   * Reads the entries in [from, to] that fit in the byte limit, but at least one. Stops at a
   * missing entry.
   */
  List<ReplicatedLogEntry> read(Reader reader, long from, long to, long maxBytes) {
    List<ReplicatedLogEntry> found = new ArrayList<>();
    long bytes = 0;
    try (Cursor cursor = reader.cursor(log, KeyRange.between(logKey(from), logKey(to + 1)))) {
      while (bytes < maxBytes && cursor.next()) {
        long index = index(cursor.key());
        if (index != from + found.size()) {
          break;
        }
        ReplicatedLogEntry entry = LogEntryFormat.decode(index, cursor.value());
        bytes += LogEntryFormat.bytes(entry);
        if (bytes > maxBytes && !found.isEmpty()) {
          break;
        }
        found.add(entry);
      }
    }
    return found;
  }

  /**
   * Loads a member's startup state, scanning only the log's epochs, lengths and memberships.
   * Blocks.
   *
   * @throws StoreException CORRUPT if the records are inconsistent
   * @throws IllegalStateException if the group was not created here or is being removed
   */
  ReplicatedLogStartupState load(LogSizeTracker sizes) {
    try (Snapshot now = store.snapshot()) {
      checkNotBeingRemoved(now);
      LogPositionWithMembership base =
          position(now, BASE)
              .orElseThrow(
                  () -> new IllegalStateException(group + " was not created in this store"));
      long promised =
          now.get(state, stateKey(PROMISE)).map(ReplicatedLogMetadataFormat::promise).orElse(0L);
      Optional<LogPositionWithMembership> applied = position(now, APPLIED);
      Optional<LogPositionWithMembership> installing = position(now, INSTALLING);
      LogEpochIndex logSummary = loadEpochIndex(now, base, sizes);
      LogPositionWithMembership at = applied.orElse(base);
      if (at.index() < base.index() || at.index() > logSummary.lastIndex()) {
        throw corrupt(
            "the last applied entry is "
                + at.position()
                + ", but the log covers only "
                + base.position()
                + " to "
                + logSummary.last());
      }
      if (installing.isPresent() && installing.get().index() <= at.index()) {
        throw corrupt("the snapshot being installed is not newer than the last applied entry");
      }
      return new ReplicatedLogStartupState(logSummary, promised, at, installing);
    } catch (MalformedGroupDataException e) {
      throw new StoreException(StoreException.Kind.CORRUPT, group + ": " + e.getMessage(), e);
    }
  }

  private LogEpochIndex loadEpochIndex(
      Reader now, LogPositionWithMembership base, LogSizeTracker sizes) {
    var logSummary = new LogEpochIndex(base.position(), base.membership());
    try (Cursor cursor = now.cursor(log, KeyRange.between(logKey(base.index() + 1), endOfLog()))) {
      while (cursor.next()) {
        long index = index(cursor.key());
        if (index != logSummary.lastIndex() + 1) {
          throw corrupt("entry " + index + " follows " + logSummary.lastIndex());
        }
        logSummary.append(LogEntryFormat.decodeHeader(index, cursor.valueSegment()));
        sizes.add(index, cursor.valueSegment().byteSize());
      }
    } catch (IllegalArgumentException e) {
      throw new StoreException(
          StoreException.Kind.CORRUPT, group + ": the replicated log is inconsistent", e);
    }
    return logSummary;
  }

  /**
   * Makes a log loadable from which a store repair has dropped records. The log then starts at the
   * applied position, and ends before the first entry that does not continue it. An intact log is
   * left alone. Blocks.
   */
  void salvage() {
    try {
      var unused = load(new LogSizeTracker(new LogRetentionLimits(1, 1)));
      return;
    } catch (StoreException e) {
      if (e.kind() != StoreException.Kind.CORRUPT) {
        throw e;
      }
    }
    var batch = new WriteBatch().reclaiming();
    try (Snapshot now = store.snapshot()) {
      LogPositionWithMembership base = position(now, BASE).orElseThrow();
      LogPositionWithMembership start =
          position(now, APPLIED).filter(at -> at.index() > base.index()).orElse(base);
      drop(batch, start);
      applied(batch, start);
      if (position(now, INSTALLING).filter(at -> at.index() <= start.index()).isPresent()) {
        batch.delete(state, stateKey(INSTALLING)); // the repair dropped only its deletion
      }
      truncate(batch, lastConsecutive(now, start.position()).index() + 1);
    }
    store.commitAndWait(batch, Durability.SYNC);
  }

  private Optional<LogPositionWithMembership> position(Reader reader, byte what) {
    return reader.get(state, stateKey(what)).map(ReplicatedLogMetadataFormat::position);
  }

  /** A falling epoch marks an old entry whose truncation was lost. */
  private LogPosition lastConsecutive(Reader now, LogPosition after) {
    LogPosition last = after;
    try (Cursor cursor = now.cursor(log, KeyRange.between(logKey(last.index() + 1), endOfLog()))) {
      while (cursor.next() && index(cursor.key()) == last.index() + 1) {
        LogPosition next =
            LogEntryFormat.decodeHeader(last.index() + 1, cursor.valueSegment()).position();
        if (next.epoch() < last.epoch()) {
          break;
        }
        last = next;
      }
    }
    return last;
  }

  private StoreException corrupt(String what) {
    return new StoreException(StoreException.Kind.CORRUPT, group + ": " + what);
  }

  private byte[] stateKey(byte what) {
    return ByteBuffer.allocate(Long.BYTES + 1).putLong(group.value()).put(what).array();
  }

  private byte[] logKey(long index) {
    return ByteBuffer.allocate(2 * Long.BYTES).putLong(group.value()).putLong(index).array();
  }

  private byte[] firstKey() {
    return ByteBuffer.allocate(Long.BYTES).putLong(group.value()).array();
  }

  private byte[] endOfLog() {
    return ByteBuffer.allocate(Long.BYTES).putLong(group.value() + 1).array();
  }

  private static long index(byte[] key) {
    return ByteBuffer.wrap(key).getLong(Long.BYTES);
  }
}
