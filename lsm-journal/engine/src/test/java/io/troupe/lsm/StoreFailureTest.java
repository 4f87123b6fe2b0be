package io.troupe.lsm;

import static io.troupe.lsm.StoreTest.bytes;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.troupe.lsm.disk.SimLsmDisk;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/** Tests the notification of a fatal store failure. */
class StoreFailureTest {

  @Test
  void listenerReceivesCauseAndMayCloseStore() throws Exception {
    var disk = new SimLsmDisk(1, 1L << 30);
    Store store = Store.open(disk, StoreOptions.small());
    var closed = new CompletableFuture<IOException>();
    store
        .whenFailed()
        .thenAccept(
            cause -> {
              store.close();
              closed.complete(cause);
            });
    Index index = store.index("a");
    disk.failNextSyncOfTheLog();

    assertThatThrownBy(
            () ->
                store.commitAndWait(
                    new WriteBatch().put(index, bytes("k"), bytes("v")), Durability.SYNC))
        .isInstanceOfSatisfying(
            StoreException.class, e -> assertThat(e.kind()).isEqualTo(StoreException.Kind.FAILED));

    assertThat(closed.get(30, TimeUnit.SECONDS)).hasMessageContaining("injected");
    assertThat(store.failure()).hasValue(closed.join());
  }

  @Test
  void closeDoesNotNotifyListener() throws Exception {
    Store store = Store.open(new SimLsmDisk(1, 1L << 30), StoreOptions.small());

    store.close();

    assertThat(store.whenFailed().toCompletableFuture()).isNotDone();
  }
}
