package io.troupe.osd.coding;

import io.troupe.actors.id.NodeId;
import java.io.IOException;
import java.time.Duration;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The master's copy of all stripe records, and the owner of their shard files: it commits changes,
 * deletes the files that they replace, and compares each OSD's files with the records. Not
 * thread-safe.
 *
 * <p>A file number is reserved by a commit before it is used, and only the master that reserved it
 * can commit it. A file with a number below this master's last reservation that no record names is
 * therefore garbage for ever, even if this master has been deposed.
 */
final class StripeCatalog {
  /** Finds the files that a late write of a failed job has recreated. */
  private static final long AUDIT_MILLIS = Duration.ofMinutes(10).toMillis();

  /**
   * Short, because an OSD that has just restarted is listed as online a moment before it answers.
   */
  private static final long RETRY_MILLIS = 100;

  private static final int RETRY_GROWTH = 8;

  private static final int OSDS_PER_INTERVAL = 25;

  /**
   * When an OSD is to be audited next, unless it restarts before.
   *
   * @param retryMillis 0 unless the last audit has failed. It grows with each failure, so that the
   *     timeouts of a hung OSD leave time for other work
   */
  private record Audit(long process, long dueAtMillis, long retryMillis) {}

  private interface Commit {
    void run() throws IOException;
  }

  private final StripeReader reader;
  private final StripeIndex index;
  private final NavigableMap<Integer, Stripe> stripes = new TreeMap<>();

  /** Concurrent, because a failed deletion removes its OSD from a reply's thread. */
  private final Map<NodeId, Audit> audits = new ConcurrentHashMap<>();

  /**
   * The OSDs that have had no file of this set since their last audit. They are audited less often.
   */
  private final Set<NodeId> unusedOsds = new HashSet<>();

  private int reservedBelow;
  private boolean isCurrent;

  StripeCatalog(StripeReader reader) {
    this.reader = reader;
    this.index = reader.index();
  }

  /**
   * Loads the records at the start, and again after a commit whose outcome is unknown. Returns
   * whether it did.
   */
  boolean refresh() throws IOException {
    if (isCurrent) {
      return false;
    }
    reservedBelow = index.reserveFiles(0);
    stripes.clear();
    index.all().forEach(stripe -> stripes.put(stripe.segment(), stripe));
    // A deposed master may have left the set since the first commit, and would find its index
    // empty.
    int unused = index.reserveFiles(0);
    audits.clear();
    isCurrent = true;
    return true;
  }

  /**
   * Returns the intervals by which periodic work that visits all OSDs is delayed, so that its cost
   * stays constant.
   */
  static int extraIntervals(int osds) {
    return osds / OSDS_PER_INTERVAL;
  }

  Collection<Stripe> all() {
    return stripes.values();
  }

  Optional<Stripe> get(int segment) {
    return Optional.ofNullable(stripes.get(segment));
  }

  /** See {@link StripeIndex#reserveFiles}. */
  int reserveFiles(int count) throws IOException {
    commit(() -> reservedBelow = index.reserveFiles(count) + count);
    return reservedBelow - count;
  }

  void add(Stripe stripe, StripeContents contents) throws IOException {
    replace(stripe, () -> index.add(stripe, contents, get(stripe.segment())));
  }

  void update(Stripe stripe) throws IOException {
    replace(stripe, () -> index.update(stripe));
  }

  private void replace(Stripe stripe, Commit commit) throws IOException {
    List<Stripe.Shard> replaced =
        get(stripe.segment()).stream()
            .flatMap(old -> old.shards().stream())
            .filter(shard -> !stripe.shards().contains(shard))
            .toList();
    if (!reader.rules().contains(CodingSafetyRule.COMMIT_BEFORE_DELETE)) {
      deleteFiles(replaced);
    }
    commit(commit);
    stripe.shards().forEach(shard -> unusedOsds.remove(shard.osd()));
    stripes.put(stripe.segment(), stripe);
    deleteFiles(replaced);
  }

  /** Removes stripes without live blocks. */
  void remove(List<Stripe> dead) throws IOException {
    commit(() -> index.remove(dead));
    for (Stripe stripe : dead) {
      stripes.remove(stripe.segment());
      deleteFiles(stripe.shards());
    }
  }

  private void commit(Commit commit) throws IOException {
    isCurrent = false;
    commit.run();
    isCurrent = true;
  }

  /** Deletes files that no record names. The next audit repeats a deletion that fails. */
  void deleteFiles(Collection<Stripe.Shard> shards) {
    for (Stripe.Shard shard : shards) {
      unusedOsds.remove(shard.osd());
      var unused =
          reader
              .client()
              .delete(shard)
              .exceptionally(
                  failure -> {
                    audits.computeIfPresent(
                        shard.osd(), (osd, audit) -> audit.retryMillis() == 0 ? null : audit);
                    return null;
                  });
    }
  }

  /** Audits one OSD, if any is due, and returns whether it did. No job may be running. */
  boolean auditNext(List<ShardHost> hosts, long nowMillis) {
    long delayMillis = AUDIT_MILLIS * extraIntervals(hosts.size());
    for (ShardHost host : hosts) {
      Audit audit = audits.get(host.osd());
      if (!host.state().isOnline()) {
        audits.remove(host.osd());
      } else if (audit == null
          || audit.process() != host.process()
          || nowMillis
              >= audit.dueAtMillis() + (unusedOsds.contains(host.osd()) ? delayMillis : 0)) {
        long retry =
            audit(host.osd())
                ? 0
                : Math.clamp(
                    audit == null || audit.process() != host.process()
                        ? 0
                        : RETRY_GROWTH * audit.retryMillis(),
                    RETRY_MILLIS,
                    AUDIT_MILLIS);
        audits.put(
            host.osd(),
            new Audit(host.process(), nowMillis + (retry == 0 ? AUDIT_MILLIS : retry), retry));
        return true;
      }
    }
    return false;
  }

  /**
   * Records the OSD's missing and truncated files, and deletes its garbage. Returns false if that
   * has to be repeated.
   */
  private boolean audit(NodeId osd) {
    unusedOsds.remove(osd);
    try {
      Map<Integer, Integer> found = new TreeMap<>(Replies.await(reader.client().list(osd)));
      if (found.isEmpty()) {
        unusedOsds.add(osd);
      }
      for (Stripe stripe : stripes.values()) {
        for (Stripe.Shard shard : stripe.shards()) {
          if (shard.osd().equals(osd)) {
            Integer length = found.remove(shard.file());
            if (length == null || length == 0) {
              reader.faults().addMissing(shard);
            } else if (length < stripe.shardBytes()) {
              reader.faults().addTruncated(shard);
            }
          }
        }
      }
      for (int file : found.keySet()) {
        if (file < reservedBelow || !reader.rules().contains(CodingSafetyRule.KEEP_NEWER_SHARDS)) {
          Replies.await(reader.client().delete(new Stripe.Shard(osd, file)));
        }
      }
      return true;
    } catch (IOException e) {
      return false;
    }
  }
}
