package io.troupe.fuse.takeover;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.FileTime;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.locks.Lock;
import io.troupe.actors.locks.LockOwner;
import io.troupe.fuse.protocol.RootInodeMapping;
import io.troupe.gateway.succession.IdempotencyRecord;
import io.troupe.gateway.succession.Succession;
import io.troupe.gateway.succession.UnsyncedLog;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;

/** Tests that the next process finds the state that its predecessor recorded in shared memory. */
final class MountHandoverStateTest {
  private static final MountHandoverState.MountParameters MOUNT =
      new MountHandoverState.MountParameters(
          Path.of("/mnt/a b"), 57, 45, 1L << 39, RootInodeMapping.TWO);
  private static final LockOwner OWNER = new LockOwner(0, 11, false);

  private final MemorySegment memory = Arena.ofAuto().allocate(1 << 16, Long.BYTES);
  private final MountHandoverState first = MountHandoverState.create(memory, MOUNT);

  private MountHandoverState next() {
    return MountHandoverState.open(memory).orElseThrow();
  }

  @Test
  void preservesMountParametersAndIdentity() {
    first.identity(new Succession.Identity(-3, "session-x"));

    assertThat(next().mount()).isEqualTo(MOUNT);
    assertThat(next().identity()).isEqualTo(new Succession.Identity(-3, "session-x"));
  }

  @Test
  void hasUnsyncedWrites() {
    OsdId osd = new OsdId(new UUID(-1, 2));
    List<UnsyncedLog.Entry> entries =
        List.of(
            new UnsyncedLog.Acknowledged(5, osd, -7),
            new UnsyncedLog.Syncing(6, osd, 8),
            new UnsyncedLog.ReportedSize(7, 1, 1L << 40, 3, new FileTime(-4, 5)),
            new UnsyncedLog.Lost(9));
    entries.forEach(first.unsynced()::add);
    first.unsynced().remove(first.unsynced().add(new UnsyncedLog.Lost(10)));

    assertThat(next().unsynced().entries().values()).containsExactlyInAnyOrderElementsOf(entries);
  }

  @Test
  void hasRemovedInodesUntilTheKernelForgetsThem() {
    Attributes fifo =
        new Attributes(
            5,
            010644,
            0,
            -2,
            -3,
            4,
            0,
            0,
            new FileTime(1, 2),
            new FileTime(3, 4),
            new FileTime(5, 6),
            Optional.empty());
    first.removals().put(fifo.withMode(010600));
    first.removals().put(fifo);

    assertThat(next().removals().all()).containsExactly(fifo);
    first.removals().remove(5);
    assertThat(next().removals().all()).isEmpty();
  }

  @Test
  void rejectsAnUnknownFormat() {
    memory.set(ValueLayout.JAVA_LONG, 0, 2);

    assertThat(MountHandoverState.open(memory)).isEmpty();
  }

  @Test
  void hasHandlesThatAreOpenWithTheirLastWrites() {
    Succession.Written truncated =
        new Succession.Written(1, 5, new FileTime(1_800_000_000, 7), Optional.of(3L));
    first.handles().opened(1, 100, false, 2);
    first.handles().opened(2, 200, true, 4);
    first
        .handles()
        .written(
            2, () -> Optional.of(new Succession.Written(0, 900, FileTime.EPOCH, Optional.of(0L))));
    first.handles().written(2, () -> Optional.of(truncated));
    first.handles().released(1);
    first.handles().opened(3, 300, false, 6);

    assertThat(next().handles().all())
        .containsExactlyInAnyOrder(
            new HandoverHandleTable.Handle(
                new Succession.Inherited(2, 200, Optional.of(truncated)), true, 4),
            new HandoverHandleTable.Handle(
                new Succession.Inherited(3, 300, Optional.empty()), false, 6));
  }

  @Test
  void anUnreportedSizeOutlivesItsHandleInTheOtherWritersOfTheFile() {
    Optional<Succession.Written> little =
        Optional.of(new Succession.Written(0, 100, FileTime.EPOCH, Optional.empty()));
    Optional<Succession.Written> much =
        Optional.of(new Succession.Written(0, 9000, FileTime.EPOCH, Optional.of(8000L)));
    first.handles().opened(1, 100, true, 2);
    first.handles().opened(2, 100, true, 4);
    first.handles().opened(3, 200, true, 6);
    first.handles().written(1, () -> little);
    first.handles().written(3, () -> little);
    first.handles().written(2, () -> much);

    first.handles().shareWritten(2);
    first.handles().released(2);

    assertThat(next().handles().all())
        .extracting(HandoverHandleTable.Handle::file)
        .containsExactlyInAnyOrder(
            new Succession.Inherited(1, 100, much), new Succession.Inherited(3, 200, little));
  }

  @Test
  void aRollbackLimitsEveryWriterOfTheFile() {
    Optional<Succession.Written> before =
        Optional.of(new Succession.Written(0, 9000, new FileTime(50, 0), Optional.of(0L)));
    Succession.Written after = new Succession.Written(0, 100, new FileTime(20, 0), Optional.of(0L));
    for (long handle = 1; handle <= 3; handle++) {
      first.handles().opened(handle, handle < 3 ? 100 : 200, true, 2 * handle);
      first.handles().written(handle, () -> before);
    }
    first.handles().opened(4, 100, false, 8);

    first.handles().rollBack(100, () -> after);

    assertThat(next().handles().all())
        .extracting(HandoverHandleTable.Handle::file)
        .containsExactlyInAnyOrder(
            new Succession.Inherited(1, 100, Optional.of(after)),
            new Succession.Inherited(2, 100, Optional.of(after)),
            new Succession.Inherited(3, 200, before),
            new Succession.Inherited(4, 100, Optional.empty()));
  }

  @Test
  void preservesSplitLocks() {
    first.locks().locked(100, new Lock(OWNER, 1, true, 0, 99, 42));
    first.locks().locked(200, new Lock(OWNER, 2, false, 0, 9, 42));
    first.locks().beforeUnlock(100, OWNER, 10, 19);
    first.locks().beforeClose(200, 2);

    assertThat(next().locks().all()).containsOnlyKeys(100L);
    assertThat(next().locks().all().get(100L))
        .containsExactlyInAnyOrder(
            new Lock(OWNER, 1, true, 0, 9, 42), new Lock(OWNER, 1, true, 20, 99, 42));
  }

  @Test
  void preservesLatestRequestRecordUntilReply() {
    HandoverRequestTable.PendingRequest answered = first.requests().of(2);
    HandoverRequestTable.PendingRequest open = first.requests().of(4);
    AtomicBoolean isFree = new AtomicBoolean();
    answered.note(new IdempotencyRecord.Note(1, 1, 1, 1));
    open.note(new IdempotencyRecord.Note(2, 2, 2, 2));
    open.note(new IdempotencyRecord.Note(3, 4, 5, 6));
    open.afterwards(() -> isFree.set(true));
    answered.answered();

    assertThat(next().requests().of(2).before()).isEmpty();
    assertThat(next().requests().of(4).before()).contains(new IdempotencyRecord.Note(3, 4, 5, 6));
    assertThat(isFree).isFalse();
  }
}
