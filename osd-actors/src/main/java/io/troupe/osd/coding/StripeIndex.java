package io.troupe.osd.coding;

import io.troupe.lsm.Cursor;
import io.troupe.lsm.Durability;
import io.troupe.lsm.Index;
import io.troupe.lsm.KeyRange;
import io.troupe.lsm.StoreException;
import io.troupe.lsm.WriteBatch;
import io.troupe.osd.store.ObjectIndexRecordStore;
import io.troupe.osd.store.ReferencedBlockIndex;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;
import java.util.SequencedMap;

/**
 * The stripes of a set, in its replicated index {@code osd.stripe}. Reads fail with {@link
 * StoreException}. Thread-safe.
 *
 * <pre>
 *   | 0 |                                    the lowest shard file number that is not reserved (i32)
 *   | 1 | segment (u32) |                    a {@link Stripe}
 *   | 2 | segment (u32) | generation (u32) | its {@link StripeContents}
 * </pre>
 */
public final class StripeIndex {
  private static final byte[] NEXT_FILE = {0};
  private static final byte CONTENTS = 2;

  /** About 5 MiB with full segments. */
  private static final int MAX_CACHED = 128;

  /** A stripe with its contents. */
  record Loaded(Stripe stripe, StripeContents contents) {}

  private final ObjectIndexRecordStore records;
  private final Index index;

  /** By generation, least recently used first. Guarded by itself. */
  private final SequencedMap<Integer, StripeContents> cache =
      new LinkedHashMap<>(MAX_CACHED, 0.75f, true);

  public StripeIndex(ObjectIndexRecordStore records) {
    this.records = records;
    this.index = records.index(ReferencedBlockIndex.STRIPES);
  }

  /** Returns the stripe of a segment, or empty if the segment is not coded. */
  public Optional<Stripe> get(int segment) {
    return records
        .get(index, ReferencedBlockIndex.stripeKey(segment))
        .map(value -> Stripe.decode(segment, value));
  }

  Optional<Loaded> load(int segment) {
    for (Optional<Stripe> stripe = get(segment); stripe.isPresent(); ) {
      Optional<StripeContents> contents = contents(stripe.get());
      if (contents.isPresent()) {
        return Optional.of(new Loaded(stripe.get(), contents.get()));
      }
      Optional<Stripe> newer = get(segment);
      if (newer.equals(stripe)) {
        throw new StoreException(
            StoreException.Kind.CORRUPT,
            "the index lacks the contents of the stripe of segment " + segment);
      }
      stripe = newer;
    }
    return Optional.empty();
  }

  private Optional<StripeContents> contents(Stripe stripe) {
    synchronized (cache) {
      StripeContents cached = cache.get(stripe.generation());
      if (cached != null) {
        return Optional.of(cached);
      }
    }
    Optional<StripeContents> found =
        records
            .get(index, contentsKey(stripe))
            .map(value -> StripeContents.decode(stripe.code(), value));
    synchronized (cache) {
      found.ifPresent(contents -> cache.put(stripe.generation(), contents));
      if (cache.size() > MAX_CACHED) {
        cache.pollFirstEntry();
      }
    }
    return found;
  }

  /** Returns all stripes, by segment. */
  public List<Stripe> all() {
    List<Stripe> stripes = new ArrayList<>();
    try (Cursor cursor =
        records.cursor(
            index, KeyRange.between(ReferencedBlockIndex.stripeKey(0), new byte[] {CONTENTS}))) {
      while (cursor.next()) {
        stripes.add(Stripe.decode(ByteBuffer.wrap(cursor.key()).getInt(1), cursor.value()));
      }
    }
    return stripes;
  }

  /**
   * Reserves shard file numbers, and returns the first. Afterwards the outcome of every earlier
   * commit of this master is final and visible, even if no number was reserved.
   */
  int reserveFiles(int count) throws IOException {
    int first =
        records.get(index, NEXT_FILE).map(value -> ByteBuffer.wrap(value).getInt()).orElse(1);
    commit(
        new WriteBatch()
            .put(
                index,
                NEXT_FILE,
                ByteBuffer.allocate(Integer.BYTES).putInt(first + count).array()));
    return first;
  }

  /** Commits a new stripe, which may replace an earlier one of its segment. */
  void add(Stripe stripe, StripeContents contents, Optional<Stripe> replaced) throws IOException {
    WriteBatch batch = new WriteBatch();
    replaced.ifPresent(old -> batch.delete(index, contentsKey(old)));
    commit(
        batch
            .put(index, contentsKey(stripe), contents.encode())
            .put(index, ReferencedBlockIndex.stripeKey(stripe.segment()), stripe.encode()));
  }

  /** Commits a change that keeps the stripe's generation. */
  void update(Stripe stripe) throws IOException {
    commit(
        new WriteBatch()
            .put(index, ReferencedBlockIndex.stripeKey(stripe.segment()), stripe.encode()));
  }

  void remove(List<Stripe> stripes) throws IOException {
    WriteBatch batch = new WriteBatch();
    stripes.forEach(
        stripe ->
            batch
                .delete(index, contentsKey(stripe))
                .delete(index, ReferencedBlockIndex.stripeKey(stripe.segment())));
    commit(batch);
  }

  /** May use the reserve of a full disk, because coding frees space. */
  private void commit(WriteBatch batch) throws IOException {
    var unused = Replies.await(records.commit(batch.reclaiming(), Durability.SYNC));
  }

  private static byte[] contentsKey(Stripe stripe) {
    return ByteBuffer.allocate(1 + 2 * Integer.BYTES)
        .put(CONTENTS)
        .putInt(stripe.segment())
        .putInt(stripe.generation())
        .array();
  }
}
