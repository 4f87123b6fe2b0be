package io.troupe.osd.coding;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.troupe.osd.store.ObjectIndexRecordStore;
import io.troupe.osd.store.SimForwardingRecords;
import io.troupe.osd.store.SimObjectStore;
import io.troupe.osd.store.SimShardClient;
import java.io.IOException;
import java.time.Duration;
import java.util.EnumSet;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;

class StripeCatalogTest {
  private SimShardClient cluster = new SimShardClient(1, 1);

  private StripeCatalog catalog(ObjectIndexRecordStore records) {
    return new StripeCatalog(
        new StripeReader(
            new StripeIndex(records),
            cluster,
            new ShardBufferPool(0),
            new ShardFaults(),
            EnumSet.allOf(CodingSafetyRule.class)));
  }

  /** Otherwise it would take all shards for garbage. */
  @Test
  void aDeposedMasterDoesNotTrustAnIndexThatWasDroppedWhileItWasRead() {
    ObjectIndexRecordStore records = SimObjectStore.emptyRecords();
    AtomicBoolean hasLeft = new AtomicBoolean();
    StripeCatalog catalog =
        catalog(
            new SimForwardingRecords(
                () -> hasLeft.get() ? SimObjectStore.emptyRecords() : records,
                (batch, durability) ->
                    hasLeft.getAndSet(true)
                        ? CompletableFuture.failedFuture(new IOException("deposed"))
                        : records.commit(batch, durability)));

    assertThatThrownBy(catalog::refresh).hasMessage("deposed");
  }

  @Test
  void theTimeoutsOfAHungOsdLeaveTimeForOtherWork() throws IOException {
    StripeCatalog catalog = catalog(SimObjectStore.emptyRecords());
    catalog.refresh();
    List<ShardHost> listedAsOnline = cluster.hosts();
    cluster.osds().getFirst().state = ShardHost.State.AWAY;

    int audits = 0;
    for (long now = 0; now < Duration.ofMinutes(20).toMillis(); now += 1_000) {
      audits += catalog.auditNext(listedAsOnline, now) ? 1 : 0;
    }

    assertThat(audits).isBetween(3, 10);
  }

  @Test
  void aRestartEndsTheBackoffOfAnOsd() throws IOException {
    StripeCatalog catalog = catalog(SimObjectStore.emptyRecords());
    catalog.refresh();
    ShardHost hung = cluster.hosts().getFirst();
    ShardHost restarted =
        new ShardHost(
            hung.osd(),
            hung.state(),
            hung.host(),
            hung.zone(),
            hung.freeBytes(),
            true,
            hung.process() + 1,
            ShardHost.Site.ANY,
            "",
            0);
    cluster.osds().getFirst().state = ShardHost.State.AWAY;
    for (long now = 0; now < 100_000; now += 1_000) {
      boolean unused = catalog.auditNext(List.of(hung), now);
    }

    assertThat(catalog.auditNext(List.of(restarted), 100_000)).isTrue();
    assertThat(catalog.auditNext(List.of(restarted), 101_000)).isTrue();
  }

  @Test
  void aLargeClusterAuditsOsdsWithoutShardsLessOften() throws IOException {
    cluster = new SimShardClient(1, 100);
    StripeCatalog catalog = catalog(SimObjectStore.emptyRecords());
    catalog.refresh();
    assertThat(auditsAt(catalog, 0)).isEqualTo(100);

    catalog.deleteFiles(List.of(new Stripe.Shard(cluster.hosts().getFirst().osd(), 1)));

    assertThat(auditsAt(catalog, 10)).as("the target of a failed job").isEqualTo(1);
    assertThat(auditsAt(catalog, 49)).isZero();
    assertThat(auditsAt(catalog, 50)).isEqualTo(99);
  }

  private int auditsAt(StripeCatalog catalog, int minutes) {
    int audits = 0;
    while (catalog.auditNext(cluster.hosts(), Duration.ofMinutes(minutes).toMillis())) {
      audits++;
    }
    return audits;
  }
}
