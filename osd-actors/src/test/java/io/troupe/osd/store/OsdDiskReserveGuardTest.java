package io.troupe.osd.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.troupe.actors.directory.RecoveryReserve;
import io.troupe.osd.store.OsdDiskReserveGuard.Purpose;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

final class OsdDiskReserveGuardTest {
  private static final long MIB = 1 << 20;

  @Test
  void refusesClientsFirstAndReplacementsLast() throws Exception {
    SimSegmentDisk disk = new SimSegmentDisk(1);
    disk.setFreeBytes(MIB + RecoveryReserve.bytes(disk.totalBytes()));

    List<Long> freeMib = new ArrayList<>();
    for (Purpose purpose : Purpose.values()) {
      freeMib.add(new OsdDiskReserveGuard(disk, MIB, purpose).freeBytes() / MIB);
    }

    assertThat(freeMib).containsExactly(0L, 16L, 24L, 32L);
    assertThatThrownBy(() -> new OsdDiskReserveGuard(disk, MIB, Purpose.CLIENT).claim(1))
        .isInstanceOf(ObjectStoreException.class);
  }

  @Test
  void lendsAQuarterOfTheRecoveryReserveEachTimeTheDiskFills() throws Exception {
    SimSegmentDisk disk = new SimSegmentDisk(1);
    OsdDiskReserveGuard guard = new OsdDiskReserveGuard(disk, MIB, Purpose.CLIENT);

    for (int i = 0; i < 2; i++) {
      disk.setFreeBytes(100 * MIB);
      guard.claim(1);
      disk.setFreeBytes(MIB + 16 * MIB); // replication has used its share
      guard.changed();

      assertThatThrownBy(() -> guard.claim(1)).isInstanceOf(ObjectStoreException.class);
      guard.claim(8 * MIB, true);
      assertThatThrownBy(() -> guard.claim(1, true)).isInstanceOf(ObjectStoreException.class);
    }
  }

  @Test
  void neverLendsTheLastQuarter() throws Exception {
    SimSegmentDisk disk = new SimSegmentDisk(1);
    disk.setFreeBytes(MIB + 8 * MIB);

    assertThatThrownBy(() -> new OsdDiskReserveGuard(disk, MIB, Purpose.CLIENT).claim(1, true))
        .isInstanceOf(ObjectStoreException.class);
  }
}
