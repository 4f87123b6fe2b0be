package io.troupe.sharding;

import io.troupe.actors.directory.ClusterPolicies;
import io.troupe.actors.directory.ClusterUpdate;
import io.troupe.actors.directory.ClusterView;
import io.troupe.actors.directory.ClusterViewDelta;
import io.troupe.actors.directory.SiteDistances;
import io.troupe.actors.directory.ViewVersion;
import java.time.Duration;
import java.util.Optional;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Holds the newest DIR view received, since replies may be reordered. A restored or recreated DIR
 * has lower versions, which are accepted once the known version has gone unconfirmed for a while.
 * Thread-safe, with lock-free reads.
 */
public final class LatestClusterViewHolder {
  /** Longer than any reply can be in flight. */
  static final Duration ROLLBACK_DELAY = Duration.ofSeconds(10);

  private static final Logger LOG = LoggerFactory.getLogger(LatestClusterViewHolder.class);

  private final LongSupplier nanoClock;
  private volatile ClusterView view = ClusterView.EMPTY;

  /** Written before the view that it belongs to. */
  private volatile ClusterPolicies policies = ClusterPolicies.NONE;

  private volatile SiteDistances distances = SiteDistances.NONE;

  /** When a reply last had at least the known version. */
  private long confirmedAt;

  public LatestClusterViewHolder() {
    this(System::nanoTime);
  }

  LatestClusterViewHolder(LongSupplier nanoClock) {
    this.nanoClock = nanoClock;
    this.confirmedAt = nanoClock.getAsLong();
  }

  /** The current view. */
  public ClusterView get() {
    return view;
  }

  /** Adopts a view unless a newer one is known. */
  public synchronized void update(ClusterView other) {
    view = other.newerOf(view);
  }

  /** The policies of the current view, or of a newer one. */
  public ClusterPolicies policies() {
    return policies;
  }

  /** The round trips between sites that the DIR published last. */
  public SiteDistances distances() {
    return distances;
  }

  /** Adopts a view and its policies unless a newer view is known. */
  synchronized void update(ClusterView other, ClusterPolicies itsPolicies) {
    if (other.version().compareTo(view.version()) >= 0) {
      policies = itsPolicies;
      view = other;
    }
  }

  /** Applies an update from the DIR and returns the resulting view. */
  public ClusterView update(ClusterViewDelta delta) {
    return update(new ClusterUpdate(delta, Optional.empty(), Optional.empty(), false));
  }

  synchronized ClusterView update(ClusterUpdate update) {
    ClusterViewDelta delta = update.news();
    if (delta.version().compareTo(view.version()) >= 0) {
      confirmedAt = nanoClock.getAsLong();
    } else if (delta.since().equals(ViewVersion.NONE)
        && nanoClock.getAsLong() - confirmedAt >= ROLLBACK_DELAY.toNanos()) {
      LOG.warn(
          "known={} told={} event=directory-is-another detail=\"the DIR was restored or recreated\"",
          view.version(),
          delta.version());
      confirmedAt = nanoClock.getAsLong();
      view = ClusterView.EMPTY;
    }
    // Every reply repeats the table. Keeping the instance keeps what was derived from it valid.
    update
        .distances()
        .filter(published -> !published.equals(distances))
        .ifPresent(published -> distances = published);
    ClusterView next = view.with(delta);
    if (!next.version().equals(view.version())) {
      // A full view without policies comes from a DIR that has none, such as a restored one.
      policies =
          update
              .policies()
              .orElse(delta.since().equals(ViewVersion.NONE) ? ClusterPolicies.NONE : policies);
    }
    view = next;
    return view;
  }
}
