package io.troupe.gateway.data;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.id.FileId;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.stream.ObjectExtent;
import io.troupe.actors.stream.ObjectIoResult;
import io.troupe.actors.stream.ObjectRequest;
import io.troupe.actors.stream.ObjectTarget;
import io.troupe.gateway.actor.GatewayMailbox;
import io.troupe.gateway.io.StripedIo;
import io.troupe.gateway.io.Timer;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** Tests which writes wait for journal space, and for how long. */
final class WriteMemoryBudgetTest {
  private static final OsdId OSD = new OsdId(new UUID(1, 1));
  private static final Duration MAX_WAIT = Duration.ofSeconds(30);
  private static final int PART = 256 << 10;

  private final Deque<Runnable> soon = new ArrayDeque<>();
  private final Deque<Runnable> later = new ArrayDeque<>();
  private final List<String> written = new ArrayList<>();
  private static final StripedIo.PartObserver ATTEMPT = (osd, request, memory) -> answer -> {};

  private final UncommittedWrites file = new UncommittedWrites();
  private final WriteMemoryBudget memory =
      new WriteMemoryBudget(
          4 * PART,
          MAX_WAIT,
          new Timer() {
            @Override
            public long nanos() {
              return 0;
            }

            @Override
            public void after(Duration delay, Runnable action) {
              (delay.isZero() ? soon : later).add(action);
            }
          });

  private void write(String name) {
    memory.whenAvailable(file, PART, GatewayMailbox.NONE, () -> written.add(name));
  }

  private void keep(UncommittedWrites of, int parts) {
    for (int i = 0; i < parts; i++) {
      FileId id = new FileId(new VolumeId(new UUID(0, 1)), 2);
      ObjectRequest request =
          new ObjectRequest.Write(ObjectTarget.live(id, 0, 1), new ObjectExtent(i, 0, PART));
      WriteMemoryBudget.Copy copy = memory.reserve(Optional.empty(), PART).orElseThrow();
      assertThat(
              of.add(
                  OSD, request, copy, ATTEMPT, new ObjectIoResult.Written(PART, 7, 1 + i, false)))
          .isTrue();
    }
  }

  private static void run(Deque<Runnable> actions) {
    while (!actions.isEmpty()) {
      actions.remove().run();
    }
  }

  @Test
  void writesWaitUntilASyncFreesSpace() {
    keep(file, 4);
    write("one");
    write("another");
    assertThat(written).isEmpty();
    assertThat(memory.isHalfFull()).isTrue();

    file.synced(OSD, file.lastNumber(), 7);
    run(soon);

    assertThat(written).containsExactly("one", "another");
    assertThat(memory.isHalfFull()).isFalse();
    run(later);
    assertThat(written).hasSize(2);
  }

  @Test
  void laterWritesDoNotWaitAfterOneTimesOut() {
    keep(file, 4);
    write("one");
    run(later);
    write("another");

    assertThat(written).containsExactly("one", "another");
  }

  @Test
  void fileWithLittleUnsyncedDataDoesNotWait() {
    keep(file, 4);
    memory.whenAvailable(
        new UncommittedWrites(), PART, GatewayMailbox.NONE, () -> written.add("other"));

    assertThat(written).containsExactly("other");
  }

  @Test
  void aWriteThatFitsOvertakesOneWhoseOsdIsOffline() {
    UncommittedWrites healthy = new UncommittedWrites();
    keep(file, 4);
    keep(healthy, 1);
    write("offline");
    memory.whenAvailable(healthy, PART, GatewayMailbox.NONE, () -> written.add("healthy"));
    assertThat(written).isEmpty();

    healthy.synced(OSD, healthy.lastNumber(), 7);
    run(soon);

    assertThat(written).containsExactly("healthy");
  }

  @Test
  void closeReleasesWaitersWithoutATimer() {
    keep(file, 4);
    write("one");

    memory.close();
    write("another");
    file.close();

    assertThat(written).containsExactly("one", "another");
    assertThat(soon).isEmpty();
  }
}
