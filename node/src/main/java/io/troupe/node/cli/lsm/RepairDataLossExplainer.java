package io.troupe.node.cli.lsm;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.troupe.actors.directory.ReplicaSet;
import io.troupe.lsm.tool.Loss;
import io.troupe.osd.store.SegmentIndex;
import io.troupe.sharding.directory.LocalClusterCatalogReader;
import io.troupe.sharding.group.DirServiceStorageKeys;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;

/**
 * Translates the lost key ranges of a node's store into consequences that an operator understands.
 */
final class RepairDataLossExplainer {
  private static final byte[] DIR_STATE_KEY = LocalClusterCatalogReader.KEY.getBytes(UTF_8);

  private RepairDataLossExplainer() {}

  /** Returns the distinct consequences of these losses. */
  static List<String> explain(List<Loss> losses) {
    return losses.stream().flatMap(loss -> explain(loss).stream()).distinct().toList();
  }

  private static Optional<String> explain(Loss loss) {
    if (loss.indexName().equals(SegmentIndex.NAME)) {
      return Optional.of("the OSD builds its segment index again in the background");
    }
    if (loss.indexName().startsWith("osd.")) {
      return Optional.of("the location of some files' data is lost: reading them fails with EIO");
    }
    if (loss.indexName().startsWith(ReplicaSet.INDICES)) {
      return Optional.of(
          "the node fetches the index of a replica set again from the other members");
    }
    if (loss.indexName().startsWith("mrc.")) {
      return Optional.of(
          "some file names and attributes are lost, unless other nodes have replicas of them");
    }
    if (loss.indexName().equals(DirServiceStorageKeys.CATALOG_INDEX)) {
      return Optional.of(
          "the DIR may have lost volumes and replica sets, unless other nodes have replicas of it");
    }
    return loss.indexName().equals("state") && mayHold(loss, DIR_STATE_KEY)
        ? Optional.of("the DIR may have lost all volumes, unless other nodes have replicas of it")
        : Optional.empty();
  }

  private static boolean mayHold(Loss loss, byte[] key) {
    return loss.from().filter(from -> Arrays.compareUnsigned(from, key) > 0).isEmpty()
        && loss.through().filter(last -> Arrays.compareUnsigned(last, key) < 0).isEmpty();
  }
}
