package io.troupe.node.runtime;

import io.troupe.actors.directory.ClusterFeature;
import io.troupe.sharding.ClusterViewCache;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.DispatcherSelector;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Raises the format of a data directory once the cluster's protocol allows the newer records. */
final class DataFormatUpgrader {
  private static final Logger LOG = LoggerFactory.getLogger(DataFormatUpgrader.class);

  /** The delay is safe, because from the new protocol on the cluster itself refuses older nodes. */
  private static final Duration INTERVAL = Duration.ofSeconds(1);

  private DataFormatUpgrader() {}

  /** Checks now, and then regularly until the format is the newest or the system terminates. */
  static void start(ActorSystem<?> system, Path root) {
    if (!upgrade(root, ClusterViewCache.get(system).view().protocol())) {
      var unused =
          system
              .scheduler()
              .scheduleOnce(
                  INTERVAL,
                  () -> start(system, root),
                  system.dispatchers().lookup(DispatcherSelector.blocking()));
    }
  }

  /** Returns whether the directory now has the newest format. */
  static boolean upgrade(Path root, int clusterProtocol) {
    if (!ClusterFeature.SNAPSHOTS.isEnabled(clusterProtocol)) {
      return false;
    }
    try {
      int format = formatOf(clusterProtocol);
      DataDirectoryFormat.raiseTo(root, format);
      return format == DataDirectoryFormat.NEWEST;
    } catch (IOException e) {
      // On a full disk the node must keep running, so that files can be deleted.
      LOG.debug("data={} event=format-not-raised", root, e);
      return false;
    }
  }

  private static int formatOf(int clusterProtocol) {
    return ClusterFeature.SAFE_WRITE_BACK.isEnabled(clusterProtocol)
        ? DataDirectoryFormat.NEWEST
        : DataDirectoryFormat.WITH_CODES;
  }
}
