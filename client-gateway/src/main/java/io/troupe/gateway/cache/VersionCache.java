package io.troupe.gateway.cache;

import io.troupe.actors.cache.CacheSafetyRule;
import io.troupe.actors.cache.ObjectVersion;
import io.troupe.actors.cache.VersionList;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.Set;

/**
 * The pages of versions that a client has fetched from masters. A read may use a page if the master
 * has confirmed the page's change counter in reply to a request that was sent less than {@link
 * #MAX_AGE} before the read, and with the same coherence stamp. No I/O, no clock.
 */
final class VersionCache {
  /** As long as a client without delegations trusts a file's size. */
  static final Duration MAX_AGE = Duration.ofSeconds(1);

  /** Leaves the rest of {@link #MAX_AGE} for the round trip. */
  private static final long RENEW_AFTER_NANOS = MAX_AGE.toNanos() / 4;

  /** At most 20 MiB of heap, for 512 GiB of data. */
  private static final int MAX_PAGES = 2048;

  /**
   * When a read or a request began.
   *
   * @param stamp see {@link CachedReads.Coherence}
   */
  record Moment(Object stamp, long nanos) {}

  private record PageId(StripeColumn column, long page) {}

  private record Confirmation(long changeCounter, Moment requested) {}

  private final Set<CacheSafetyRule> rules;
  private final SequencedMap<PageId, VersionList> pages = new LinkedHashMap<>(16, 0.75f, true);
  private final SequencedMap<StripeColumn, Confirmation> confirmations =
      new LinkedHashMap<>(16, 0.75f, true);

  VersionCache(Set<CacheSafetyRule> rules) {
    this.rules = rules;
  }

  static long pageOf(long object) {
    return object / VersionList.PAGE_OBJECTS;
  }

  /** Returns a page if a read that began at that moment may use it. */
  Optional<VersionList> page(StripeColumn column, long page, Moment read) {
    Confirmation last = confirmations.get(column);
    if (last == null
        || !last.requested().stamp().equals(read.stamp())
        || (read.nanos() - last.requested().nanos() >= MAX_AGE.toNanos()
            && rules.contains(CacheSafetyRule.EXPIRE_VERSIONS))) {
      return Optional.empty();
    }
    return Optional.ofNullable(pages.get(new PageId(column, page)))
        .filter(
            list ->
                list.changeCounter() == last.changeCounter()
                    || !rules.contains(CacheSafetyRule.COMPARE_CHANGE_COUNTERS));
  }

  /** Like {@link #page}, for one object. */
  Optional<ObjectVersion> version(StripeColumn column, long object, Moment read) {
    return page(column, pageOf(object), read)
        .map(list -> list.get((int) (object % VersionList.PAGE_OBJECTS)));
  }

  /** Whether the master should confirm the pages now, so that no read has to wait for that. */
  boolean needsRenewal(StripeColumn column, long nowNanos) {
    Confirmation last = confirmations.get(column);
    return last != null && nowNanos - last.requested().nanos() > RENEW_AFTER_NANOS;
  }

  /** Records the change counter of any reply. */
  void confirm(StripeColumn column, VersionList reply, Moment requested) {
    confirmations.merge(
        column,
        new Confirmation(reply.changeCounter(), requested),
        (known, next) -> next.requested().nanos() - known.requested().nanos() >= 0 ? next : known);
    if (confirmations.size() > MAX_PAGES) {
      confirmations.pollFirstEntry();
    }
  }

  void put(StripeColumn column, long page, VersionList reply) {
    pages.put(new PageId(column, page), reply);
    if (pages.size() > MAX_PAGES) {
      pages.pollFirstEntry();
    }
  }
}
