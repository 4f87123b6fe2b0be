package io.troupe.mrc.delegation;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.volume.BufferedMetadataChange;
import java.time.Duration;
import java.util.EnumSet;
import java.util.List;
import org.junit.jupiter.api.Test;

final class ExclusiveDelegationTableTest {
  private static final long HOLDER = 7;
  private static final long INODE = 100;
  private static final List<Long> INODES = List.of(INODE);

  private long millis;
  private final ExclusiveDelegationTable exclusiveDelegationTable =
      new ExclusiveDelegationTable(
          Duration.ofSeconds(30),
          () -> millis,
          EnumSet.allOf(DelegationSafetyRule.class),
          holder -> {});

  @Test
  void neitherLateTimersNorRenewalsExtendAWait() {
    exclusiveDelegationTable.add(HOLDER, 1, INODES);
    exclusiveDelegationTable.expired(HOLDER, millis, () -> {});
    assertThat(exclusiveDelegationTable.blocks(0, INODES, true, () -> {})).isTrue();

    for (int i = 0; i <= 60; i++) {
      assertThat(exclusiveDelegationTable.isEvicted(HOLDER)).isFalse();
      exclusiveDelegationTable.markAlive(HOLDER);
      millis += 500;
      exclusiveDelegationTable.tick();
    }

    assertThat(exclusiveDelegationTable.isEvicted(HOLDER)).isTrue();
  }

  @Test
  void aDelayedReleaseLeavesLaterClaims() {
    exclusiveDelegationTable.add(HOLDER, 2, INODES);
    exclusiveDelegationTable.add(HOLDER, 1, INODES);

    exclusiveDelegationTable.releaseUpTo(HOLDER, 1);
    assertThat(exclusiveDelegationTable.has(HOLDER, INODE)).isTrue();

    exclusiveDelegationTable.releaseUpTo(HOLDER, 2);
    assertThat(exclusiveDelegationTable.has(HOLDER, INODE)).isFalse();
  }

  @Test
  void noRenewalReleasesAClaimWithoutANumber() {
    exclusiveDelegationTable.add(HOLDER, 0, INODES);

    exclusiveDelegationTable.releaseUpTo(HOLDER, 0);
    exclusiveDelegationTable.releaseUpTo(HOLDER, 5);

    assertThat(exclusiveDelegationTable.has(HOLDER, INODE)).isTrue();
  }

  @Test
  void aReleaseDoesNotEndAnEviction() {
    exclusiveDelegationTable.evict(HOLDER);

    exclusiveDelegationTable.releaseUpTo(HOLDER, 1);

    assertThat(exclusiveDelegationTable.isEvicted(HOLDER)).isTrue();
  }

  @Test
  void aRevokedClaimIsRememberedForAsLongAsABacklogIsKept() {
    exclusiveDelegationTable.add(HOLDER, 1, INODES);
    exclusiveDelegationTable.evict(HOLDER);

    millis += BufferedMetadataChange.KEPT.toMillis();
    exclusiveDelegationTable.tick();
    assertThat(exclusiveDelegationTable.isRevokedFromOther(HOLDER + 1, INODE)).isTrue();
    assertThat(exclusiveDelegationTable.isRevokedFromOther(HOLDER, INODE)).isFalse();

    millis++;
    exclusiveDelegationTable.tick();
    assertThat(exclusiveDelegationTable.isRevokedFromOther(HOLDER + 1, INODE)).isFalse();
  }
}
