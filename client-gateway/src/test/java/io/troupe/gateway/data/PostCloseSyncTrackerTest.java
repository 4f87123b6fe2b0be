package io.troupe.gateway.data;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.id.FileId;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.id.VolumeId;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** Tests when data with a pending background sync counts as lost. */
final class PostCloseSyncTrackerTest {
  private static final FileId FILE = new FileId(new VolumeId(new UUID(0, 1)), 9);

  private final PostCloseSyncTracker pendingSyncTracker = new PostCloseSyncTracker();

  private int syncWithNewBootId(OsdId osd) {
    pendingSyncTracker.add(FILE, osd, 1);
    return pendingSyncTracker.onSynced(osd, pendingSyncTracker.pendingFor(FILE, osd), 2);
  }

  @Test
  void rebootLosesUnsyncedData() {
    assertThat(syncWithNewBootId(new OsdId(new UUID(1, 1)))).isEqualTo(1);
    assertThat(pendingSyncTracker.takeLoss(FILE)).isTrue();
  }

  @Test
  void replicaSetFailoverLosesNoData() {
    OsdId set = OsdId.ofSet(3);

    assertThat(syncWithNewBootId(set)).isZero();
    pendingSyncTracker.add(FILE, set, 1);
    pendingSyncTracker.add(FILE, set, 2);

    assertThat(pendingSyncTracker.takeLoss(FILE)).isFalse();
  }
}
