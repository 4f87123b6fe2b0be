package io.troupe.gateway.content;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.id.FileId;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.id.VolumeId;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** Tests when data with a pending background sync counts as lost. */
final class LeftoversTest {
  private static final FileId FILE = new FileId(new VolumeId(new UUID(0, 1)), 9);

  private final Leftovers leftovers = new Leftovers();

  private int syncedByAnother(OsdId osd) {
    leftovers.add(FILE, osd, 1);
    return leftovers.synced(osd, leftovers.of(FILE, osd), 2);
  }

  @Test
  void aMachineThatWasStartedAnewHasLostWhatItHadNotSynced() {
    assertThat(syncedByAnother(new OsdId(new UUID(1, 1)))).isEqualTo(1);
    assertThat(leftovers.takeLoss(FILE)).isTrue();
  }

  @Test
  void anotherMemberOfASetHasWhatTheOneBeforeTookOver() {
    OsdId set = OsdId.ofSet(3);

    assertThat(syncedByAnother(set)).isZero();
    leftovers.add(FILE, set, 1);
    leftovers.add(FILE, set, 2);

    assertThat(leftovers.takeLoss(FILE)).isFalse();
  }
}
