package io.troupe.node.it;

import static io.troupe.node.it.ClientCalls.get;
import static io.troupe.node.it.MultiTenantClusterFixture.LIMIT;
import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.fs.ErasureCode;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.volume.AttributeChange;
import io.troupe.gateway.client.TroupeAdmin;
import io.troupe.gateway.client.TroupeClient;
import io.troupe.gateway.client.TroupeFile;
import io.troupe.gateway.client.TroupeVolume;
import io.troupe.testkit.LongTest;
import io.troupe.testkit.TestConditionPoller;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Follows a sparse file with several spans, written with a restricted key, through its life. */
@LongTest
final class GrowingFileTest {
  private static final String FILE = "/a/large";
  private static final int OBJECTS = 4;

  @TempDir Path dir;

  @Test
  void survivesSnapshotsBackupsADrainAndACodeAndLeavesNothingBehind() throws Exception {
    try (MultiTenantClusterFixture tenants = new MultiTenantClusterFixture(dir);
        TroupeClient team = tenants.cluster.connect(tenants.key("team", "--volume home"))) {
      for (String name : List.of("osd2", "osd3")) {
        tenants.cluster.node(name, "--port 0 --join " + tenants.cluster.invite("osd"));
      }
      TroupeVolume home = tenants.home;
      TroupeVolume restricted = get(team.openVolume("home"));
      get(home.create(FILE)).close();
      get(home.setAttributes(FILE, AttributeChange.NONE.withMode(0666)));
      for (String other : List.of("/secret", "/a/hello", "/a/private/notes")) {
        get(home.delete(other));
      }
      AtomicLong far = new AtomicLong(1L << 29);
      TestConditionPoller.holds(
          "each OSD has a part",
          LIMIT,
          () -> {
            write(restricted, far.addAndGet(1L << 28), 1);
            return storesWithData(tenants).size() == 3;
          });

      get(home.createSnapshot("first"));
      write(restricted, far.get(), 2);
      get(home.createSnapshot("second"));
      assertHolds(restricted, "/.snapshots/first" + FILE, far.get(), 1);

      assertBackupsRestore(tenants, far.get());

      OsdId drained = storesWithData(tenants).getFirst();
      get(tenants.operator.drainOsd(drained.node(), true));
      TestConditionPoller.holds(
          "the OSD is drained", LIMIT, () -> !storesWithData(tenants).contains(drained));
      get(tenants.operator.drainOsd(drained.node(), false));
      assertHolds(restricted, FILE, far.get(), 2);

      get(home.setCode(FILE, new ErasureCode(2, 1), _ -> {}));
      write(restricted, 8 * far.get(), 3);
      assertHolds(home, FILE, 8 * far.get(), 3);
      assertHolds(home, FILE, far.get(), 2);
      assertThat(get(home.check(FILE)).damagedObjects()).isZero();

      get(home.truncate(FILE, 1));
      get(home.truncate(FILE, 2 * far.get()));
      assertHolds(home, FILE, far.get(), 0);
      get(home.delete(FILE));
      assertHolds(home, "/.snapshots/first" + FILE, far.get(), 1);

      get(home.listSnapshots()).forEach(snapshot -> get(home.removeSnapshot(snapshot.name())));
      TestConditionPoller.holds(
          "all parts are gone", LIMIT, () -> storesWithData(tenants).isEmpty());
    }
  }

  /** The incremental backup has an overwrite of several parts, and data in a new span. */
  private void assertBackupsRestore(MultiTenantClusterFixture tenants, long far)
      throws IOException {
    Path backups = dir.resolve("backups");
    long overwritten = far + (OBJECTS << 20);
    write(tenants.home, 0, 4);
    write(tenants.home, overwritten, 5);
    tenants.output("Z-1 of volume home is complete", "backup create home " + backups);
    write(tenants.home, overwritten, 6);
    write(tenants.home, 4 * far, 7);
    tenants.output("Z-2 of volume home is complete", "backup create home " + backups);

    tenants.output("Z-2 to volume copy", "backup restore " + backups + " copy");

    try (TroupeVolume copy = get(tenants.operator.openVolume("copy"))) {
      assertHolds(copy, FILE, 0, 4);
      assertHolds(copy, FILE, far, 2);
      assertHolds(copy, FILE, overwritten, 6);
      assertHolds(copy, FILE, 2 * far, 0);
      assertHolds(copy, FILE, 4 * far, 7);
    }
  }

  private static List<OsdId> storesWithData(MultiTenantClusterFixture tenants) {
    TroupeAdmin admin = tenants.operator.admin();
    return get(admin.clusterView()).stores().stream()
        .filter(store -> get(admin.volumesIn(store)).contains(tenants.home.id()))
        .toList();
  }

  private static MemorySegment filled(int value) {
    return MemorySegment.ofArray(new byte[OBJECTS << 20]).fill((byte) value);
  }

  private static void write(TroupeVolume volume, long offset, int value) {
    try (TroupeFile file = get(volume.open(FILE))) {
      get(file.write(filled(value), offset));
      get(file.flush());
    }
  }

  private static void assertHolds(TroupeVolume volume, String path, long offset, int value) {
    MemorySegment read = filled(-1);
    try (TroupeFile file = get(volume.open(path))) {
      get(file.read(read, offset));
    }
    assertThat(read.mismatch(filled(value))).as("the first wrong byte of " + path).isEqualTo(-1);
  }
}
