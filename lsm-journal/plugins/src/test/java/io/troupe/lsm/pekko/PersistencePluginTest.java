package io.troupe.lsm.pekko;

import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.ConfigFactory;
import io.troupe.lsm.Cursor;
import io.troupe.lsm.KeyRange;
import io.troupe.lsm.Store;
import io.troupe.testkit.TestConditionPoller;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.testkit.typed.javadsl.TestProbe;
import org.apache.pekko.actor.typed.ActorRef;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the three plugins with real entities, across restarts of the ActorSystem. */
final class PersistencePluginTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(15);

  @TempDir Path dir;
  private @Nullable ActorTestKit started;

  @BeforeEach
  void start() {
    started =
        ActorTestKit.create(
            "plugin",
            LsmPluginConfig.forDirectory(dir)
                .withFallback(
                    ConfigFactory.parseString(
                        """
                        lsm-journal.store { wal-segment-size = 1MiB, memtable-size = 2MiB, reserve = 8MiB }
                        pekko.actor {
                          serializers.text = "io.troupe.lsm.pekko.TextSerializer"
                          serialization-bindings {
                            "io.troupe.lsm.pekko.EventSourcedLedgerEntity$Added" = text
                            "io.troupe.lsm.pekko.EventSourcedLedgerEntity$Total" = text
                            "io.troupe.lsm.pekko.DurableCounterEntity$Count" = text
                          }
                        }
                        """))
                .withFallback(ConfigFactory.load()));
  }

  @AfterEach
  void stop() {
    kit().shutdownTestKit();
  }

  private void restart() {
    stop();
    start();
  }

  private ActorTestKit kit() {
    return Objects.requireNonNull(started);
  }

  private Store store() {
    return LsmStores.get(kit().system()).store();
  }

  private int add(ActorRef<EventSourcedLedgerEntity.Add> ledger, String text) {
    TestProbe<Integer> probe = kit().createTestProbe(Integer.class);
    ledger.tell(new EventSourcedLedgerEntity.Add(text, probe.ref()));
    return probe.receiveMessage(TIMEOUT);
  }

  private int size(String id) {
    return add(kit().spawn(EventSourcedLedgerEntity.create(id)), "");
  }

  private List<String> values(String index, KeyRange range) {
    List<String> found = new ArrayList<>();
    try (Cursor c = store().cursor(store().index(index), range)) {
      while (c.next()) {
        found.add(new String(c.value(), StandardCharsets.UTF_8));
      }
    }
    return found;
  }

  @Test
  void eventsAndTheirRecordsSurviveARestart() {
    ActorRef<EventSourcedLedgerEntity.Add> ledger =
        kit().spawn(EventSourcedLedgerEntity.create("a"));
    for (int i = 1; i <= 10; i++) {
      assertThat(add(ledger, "e" + i)).isEqualTo(i);
    }

    restart();

    assertThat(size("a")).isEqualTo(10);
    assertThat(values(EventSourcedLedgerEntity.INDEX, KeyRange.all()))
        .hasSize(10)
        .contains("e1", "e10");
  }

  @Test
  void sequenceNumbersContinueAfterSnapshotTruncation() {
    ActorRef<EventSourcedLedgerEntity.Add> ledger =
        kit().spawn(EventSourcedLedgerEntity.create("b"));
    for (int i = 1; i <= 230; i++) {
      add(ledger, "e" + i);
    }
    KeyRange events = PersistenceKeyCodec.range("b", 0, Long.MAX_VALUE);
    TestConditionPoller.holds(
        "a deletion", TIMEOUT, () -> values("journal.events", events).size() < 230);

    restart();

    ActorRef<EventSourcedLedgerEntity.Add> again =
        kit().spawn(EventSourcedLedgerEntity.create("b"));
    assertThat(add(again, "last")).isEqualTo(231);
    assertThat(values("journal.events", PersistenceKeyCodec.range("b", 0, Long.MAX_VALUE)))
        .hasSizeLessThan(231);
  }

  @Test
  void idsWithCommonPrefixAreIsolated() {
    add(kit().spawn(EventSourcedLedgerEntity.create("p")), "1");
    ActorRef<EventSourcedLedgerEntity.Add> longer =
        kit().spawn(EventSourcedLedgerEntity.create("pp"));
    add(longer, "2");
    add(longer, "3");

    restart();

    assertThat(size("p")).isEqualTo(1);
    assertThat(size("pp")).isEqualTo(2);
  }

  @Test
  void anEventThatCannotBeSerializedChangesNothing() {
    ActorRef<EventSourcedLedgerEntity.Add> ledger =
        kit().spawn(EventSourcedLedgerEntity.create("c"));
    add(ledger, "good");
    TestProbe<Integer> probe = kit().createTestProbe(Integer.class);

    ledger.tell(new EventSourcedLedgerEntity.Add("unserializable", probe.ref()));
    probe.expectTerminated(ledger, TIMEOUT);

    assertThat(size("c")).isEqualTo(1);
    assertThat(values(EventSourcedLedgerEntity.INDEX, KeyRange.all())).containsExactly("good");
  }

  @Test
  void aStateAndItsRecordSurviveARestart() {
    TestProbe<Integer> probe = kit().createTestProbe(Integer.class);
    ActorRef<DurableCounterEntity.Increment> counter =
        kit().spawn(DurableCounterEntity.create("k"));
    for (int i = 0; i < 5; i++) {
      counter.tell(new DurableCounterEntity.Increment(probe.ref()));
    }
    probe.receiveSeveralMessages(5, TIMEOUT);

    restart();

    probe = kit().createTestProbe(Integer.class);
    kit()
        .spawn(DurableCounterEntity.create("k"))
        .tell(new DurableCounterEntity.Increment(probe.ref()));
    probe.expectMessage(TIMEOUT, 6);
    byte[] record =
        store()
            .get(store().index(DurableCounterEntity.INDEX), DurableCounterEntity.KEY)
            .orElseThrow();
    assertThat(ByteBuffer.wrap(record).getInt()).isEqualTo(6);
  }

  @Test
  void aSecondWriterOfAStateIsRefused() {
    DurableStateStorage durableStateStorage =
        LsmStores.get(kit().system())
            .shared(kit().system().settings().config().getConfig("lsm-journal.durable-state"))
            .durableStateStorage();
    durableStateStorage
        .put("s", 1, new DurableCounterEntity.Count(1), "")
        .toCompletableFuture()
        .join();

    assertThat(
            durableStateStorage
                .put("s", 1, new DurableCounterEntity.Count(9), "")
                .toCompletableFuture())
        .failsWithin(TIMEOUT)
        .withThrowableThat()
        .withMessageContaining("revision");
    assertThat(durableStateStorage.get("s").toCompletableFuture().join().value())
        .contains(new DurableCounterEntity.Count(1));
  }

  @Test
  void aFailedStoreStopsTheWriter() {
    ActorRef<EventSourcedLedgerEntity.Add> ledger =
        kit().spawn(EventSourcedLedgerEntity.create("f"));
    add(ledger, "one");
    store().close();
    TestProbe<Integer> probe = kit().createTestProbe(Integer.class);

    ledger.tell(new EventSourcedLedgerEntity.Add("two", probe.ref()));

    probe.expectTerminated(ledger, TIMEOUT);
  }
}
