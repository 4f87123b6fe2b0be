package io.troupe.mrc.snapshot;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.mrc.snapshot.QuiesceTable.ClientId;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;

/**
 * Stores the clients of the {@link QuiesceTable}, so that the next coordinator can name a client
 * that it never hears from. Slot <i>n</i> is the coordinator's record -1 - <i>n</i>.
 *
 * <pre>
 *   | format 1 (u8) | holder (i64) | silent since (i64, ms; 0 for none) | key name | label |
 * </pre>
 *
 * <p>Texts are a length (u16) and UTF-8.
 */
final class RegistrationStore {
  private static final byte FORMAT = 1;
  private static final int MAX_RECORDS_PER_COMMIT = 128;

  /**
   * A client that may have buffered changes.
   *
   * @param silentSince lets a crashed client expire even if no coordinator runs for long
   */
  record Registration(ClientId id, String label, Optional<Instant> silentSince) {}

  /** An empty value deletes the record. */
  private record Update(Optional<Registration> value, List<Consumer<Result<Done>>> waiting) {}

  private final CoordinatorServices services;
  private final Map<ClientId, Integer> slots = new LinkedHashMap<>();
  private final BitSet usedSlots = new BitSet();
  private final SequencedMap<Integer, Update> queue = new LinkedHashMap<>();
  private boolean isCommitting;

  RegistrationStore(CoordinatorServices services) {
    this.services = services;
  }

  /** Returns the registrations among the coordinator's records. Call it before any change. */
  List<Registration> load(SortedMap<Integer, byte[]> records) {
    Map<ClientId, Registration> found = new LinkedHashMap<>();
    records
        .headMap(0)
        .forEach(
            (number, bytes) -> {
              Registration registration = decode(bytes);
              int slot = -1 - number;
              if (slots.putIfAbsent(registration.id(), slot) == null) {
                usedSlots.set(slot);
                found.put(registration.id(), registration);
              } else { // the client registered again before its deletion was committed
                found.put(
                    registration.id(),
                    new Registration(registration.id(), registration.label(), Optional.empty()));
                queue.put(slot, new Update(Optional.empty(), new ArrayList<>()));
              }
            });
    return List.copyOf(found.values());
  }

  /**
   * Stores a registration.
   *
   * @param then gets the result of the first attempt. During an upgrade it succeeds at once, and
   *     the record is stored afterwards
   */
  void put(Registration registration, Consumer<Result<Done>> then) {
    int slot = slots.computeIfAbsent(registration.id(), _ -> usedSlots.nextClearBit(0));
    usedSlots.set(slot);
    enqueue(slot, Optional.of(registration), then);
  }

  /** Deletes a registration, if it exists, and continues as {@link #put} does. */
  void remove(ClientId id, Consumer<Result<Done>> then) {
    Integer slot = slots.remove(id);
    if (slot == null) {
      then.accept(
          isIdle() || !services.mayStoreRegistrations()
              ? Result.ok(Done.DONE)
              : Result.failed(Errno.EAGAIN, "an earlier deletion may not be committed yet"));
    } else {
      usedSlots.clear(slot);
      enqueue(slot, Optional.empty(), then);
    }
  }

  boolean isIdle() {
    return queue.isEmpty() && !isCommitting;
  }

  private void enqueue(int slot, Optional<Registration> value, Consumer<Result<Done>> then) {
    Update replaced = queue.get(slot);
    Update update = new Update(value, replaced == null ? new ArrayList<>() : replaced.waiting());
    queue.put(slot, update);
    if (services.mayStoreRegistrations()) {
      update.waiting().add(then);
      commit();
    } else {
      then.accept(Result.ok(Done.DONE));
    }
  }

  /** Commits the queued updates. Call it periodically, to retry those that have failed. */
  void commit() {
    if (isCommitting || queue.isEmpty() || !services.mayStoreRegistrations()) {
      return;
    }
    Map<Integer, Update> batch = new LinkedHashMap<>();
    Map<Integer, Optional<byte[]>> records = new TreeMap<>();
    while (!queue.isEmpty() && batch.size() < MAX_RECORDS_PER_COMMIT) {
      Map.Entry<Integer, Update> next = queue.pollFirstEntry();
      batch.put(next.getKey(), next.getValue());
      records.put(-1 - next.getKey(), next.getValue().value().map(RegistrationStore::encode));
    }
    isCommitting = true;
    services.commit(
        records,
        result -> {
          isCommitting = false;
          if (result instanceof Result.Ok<Done>) {
            commit();
          } else {
            batch.forEach(
                (slot, failed) ->
                    queue.putIfAbsent(slot, new Update(failed.value(), new ArrayList<>())));
          }
          batch.values().forEach(update -> update.waiting().forEach(then -> then.accept(result)));
        });
  }

  private static byte[] encode(Registration registration) {
    byte[] key = registration.id().keyName().getBytes(UTF_8);
    byte[] label = registration.label().getBytes(UTF_8);
    return ByteBuffer.allocate(1 + 2 * Long.BYTES + 2 * Short.BYTES + key.length + label.length)
        .put(FORMAT)
        .putLong(registration.id().holder())
        .putLong(registration.silentSince().map(Instant::toEpochMilli).orElse(0L))
        .putShort((short) key.length)
        .put(key)
        .putShort((short) label.length)
        .put(label)
        .array();
  }

  private static Registration decode(byte[] record) {
    ByteBuffer in = ByteBuffer.wrap(record);
    if (in.get() != FORMAT) {
      throw new IllegalStateException(
          "a client's registration has unsupported format " + record[0]);
    }
    long holder = in.getLong();
    long silentMillis = in.getLong();
    return new Registration(
        new ClientId(SnapshotCatalog.text(in), holder),
        SnapshotCatalog.text(in),
        silentMillis == 0 ? Optional.empty() : Optional.of(Instant.ofEpochMilli(silentMillis)));
  }
}
