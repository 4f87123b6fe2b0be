package io.troupe.osd.migration;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.fs.PartSplit;
import io.troupe.actors.id.OsdId;
import io.troupe.osd.migration.MigrationStateMachine.MigrationEffects;
import io.troupe.osd.store.MigrationState;
import io.troupe.osd.store.ObjectStoreException;
import io.troupe.osd.store.VersionId;
import io.troupe.osd.store.VersionTransfer;
import java.lang.reflect.Proxy;
import java.util.BitSet;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

final class MigrationVersionQueueTest {
  private static final int TARGETS = 8;
  private static final long RANGE = 100_000;
  private static final MigrationState.Outgoing SPLIT =
      new MigrationState.Outgoing(
          1,
          OsdId.ofSet(TARGETS),
          IntStream.range(1, TARGETS)
              .mapToObj(i -> new PartSplit(i * RANGE, OsdId.ofSet(i)))
              .toList());

  @Test
  void aSplitCatchesUpWithRandomWritesAfterASnapshot() throws ObjectStoreException {
    MigrationVersionQueue queue = new MigrationVersionQueue(withoutExistingVersions());
    SplittableRandom random = new SplittableRandom(1);

    for (int transfers = 0; transfers < 200 && !queue.isShort(); transfers++) {
      for (int writes = 0; writes < 200 && queue.admitsWrite(); writes++) {
        queue.written(1);
        queue.add(
            Map.of(
                new VersionId(random.nextLong(TARGETS * RANGE), 1),
                BitSet.valueOf(new long[] {1})));
      }
      queue.send(1, SPLIT, true);
      var unused = queue.acknowledge();
    }

    assertThat(queue.isShort()).isTrue();
  }

  private static MigrationEffects withoutExistingVersions() {
    return (MigrationEffects)
        Proxy.newProxyInstance(
            MigrationEffects.class.getClassLoader(),
            new Class<?>[] {MigrationEffects.class},
            (_, method, arguments) ->
                method.getName().equals("listVersions")
                    ? new LinkedHashMap<>()
                    : takeForOneTarget((Map<?, ?>) arguments[2]));
  }

  private static Map<?, ?> takeForOneTarget(Map<?, ?> wanted) {
    OsdId to = SPLIT.targetOf(((VersionId) wanted.keySet().iterator().next()).object());
    return wanted.entrySet().stream()
        .filter(e -> SPLIT.targetOf(((VersionId) e.getKey()).object()).equals(to))
        .limit(VersionTransfer.MAX_VERSIONS)
        .collect(Collectors.toMap(Map.Entry::getKey, e -> ((BitSet) e.getValue()).clone()));
  }
}
