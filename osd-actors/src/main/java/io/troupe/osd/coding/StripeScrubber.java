package io.troupe.osd.coding;

import java.io.IOException;
import java.time.Duration;
import java.util.Comparator;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads all shards of each stripe from their disks once per interval, so that bad parity is found
 * before it is needed. Not thread-safe.
 */
final class StripeScrubber {
  private static final Logger LOG = LoggerFactory.getLogger(StripeScrubber.class);

  /** A fraction of one disk's throughput, as for the scrub of copies. */
  private static final long BYTES_PER_SECOND = 32L << 20;

  /**
   * A damaged stripe is scrubbed sooner, because the cause may have been a disk that has recovered
   * since.
   */
  private static final long DAMAGED_MILLIS = Duration.ofHours(1).toMillis();

  /** A busy coder scrubs one row for so many that it codes. */
  private static final int CODED_ROWS_PER_ROW = 8;

  private final StripeReader reader;
  private final StripeCatalog catalog;
  private final Duration interval;
  private Optional<StripeIndex.Loaded> current = Optional.empty();
  private long offset;
  private boolean hasFoundDamage;
  private long dueAtMillis;
  private long codedRows;

  /**
   * Creates a scrubber.
   *
   * @param interval zero disables it
   */
  StripeScrubber(StripeReader reader, StripeCatalog catalog, Duration interval) {
    this.reader = reader;
    this.catalog = catalog;
    this.interval = interval;
  }

  /**
   * Verifies one row if that is due, and returns the pause until the next; empty if no stripe is
   * due.
   */
  Optional<Duration> step(long nowMillis) throws IOException {
    if (!selectStripe(nowMillis)) {
      return Optional.empty();
    }
    if (nowMillis >= dueAtMillis || dueAtMillis - nowMillis > Duration.ofSeconds(1).toMillis()) {
      verifyRow(current.orElseThrow(), nowMillis);
    }
    return Optional.of(Duration.ofMillis(dueAtMillis - nowMillis));
  }

  /** Earns the scrub a share of the work of a coder that is never idle. */
  void onRowCoded() {
    codedRows++;
  }

  /** Verifies one row if one is due and earned, and returns whether it did. */
  boolean takeShare(long nowMillis) throws IOException {
    if (codedRows < CODED_ROWS_PER_ROW) {
      return false;
    }
    if (!selectStripe(nowMillis)) {
      codedRows = 0;
      return false;
    }
    codedRows -= CODED_ROWS_PER_ROW;
    verifyRow(current.orElseThrow(), nowMillis);
    return true;
  }

  private boolean selectStripe(long nowMillis) {
    // A stripe that has changed, or has lost a shard, begins again later.
    current =
        current.filter(
            s ->
                catalog.get(s.stripe().segment()).equals(Optional.of(s.stripe()))
                    && hasAllShards(s.stripe()));
    if (current.isEmpty()) {
      offset = 0;
      hasFoundDamage = false;
      current =
          catalog.all().stream()
              .filter(s -> isDue(s, nowMillis) && hasAllShards(s))
              .min(Comparator.comparingLong(Stripe::verifiedAtMillis))
              .flatMap(s -> reader.index().load(s.segment()));
    }
    return current.isPresent();
  }

  private boolean isDue(Stripe stripe, long nowMillis) {
    return !interval.isZero()
        && Math.abs(nowMillis - stripe.verifiedAtMillis())
            >= Math.min(interval.toMillis(), stripe.isDamaged() ? DAMAGED_MILLIS : Long.MAX_VALUE);
  }

  /**
   * A corrupt shard counts, because its rebuild may fail for as long as a sector is unreadable, and
   * the other ranges must not decay meanwhile.
   */
  private boolean hasAllShards(Stripe stripe) {
    return stripe.shards().stream()
        .allMatch(
            shard -> reader.client().isReachable(shard.osd()) && !reader.faults().isMissing(shard));
  }

  private void verifyRow(StripeIndex.Loaded loaded, long nowMillis) throws IOException {
    Stripe stripe = loaded.stripe();
    int bytes = (int) Math.min(Stripe.ROW, stripe.shardBytes() - offset);
    dueAtMillis = nowMillis + 1000L * bytes * stripe.code().dataShards() / BYTES_PER_SECOND;
    RowRead.Outcome outcome;
    try (ShardBufferPool.Lease lease = reader.pool().take(stripe.code().shards())) {
      outcome =
          new RowRead(
                  reader.client(),
                  new RowRead.Range(
                      loaded,
                      offset,
                      bytes,
                      stripe.allShards(),
                      0,
                      ShardClient.ReadMode.BACKGROUND),
                  lease.buffers(),
                  reader.rules())
              .finish();
    }
    if (reader.faults().add(stripe, outcome) > 0) {
      LOG.warn("segment={} offset={} event=shard-corrupt", stripe.segment(), offset);
    } else if (outcome.unreachable() != 0) {
      dueAtMillis = nowMillis + Duration.ofSeconds(1).toMillis();
    } else {
      // Only a rebuild marks a stripe as damaged.
      hasFoundDamage |= stripe.isDamaged() && !outcome.isComplete();
      offset += bytes;
    }
    if (offset == stripe.shardBytes()) {
      current = Optional.empty();
      catalog.update(stripe.verified(nowMillis, hasFoundDamage));
    }
  }
}
