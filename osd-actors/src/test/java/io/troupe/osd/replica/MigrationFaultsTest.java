package io.troupe.osd.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.osd.migration.MigrationSafetyRules;
import io.troupe.osd.store.MigrationState;
import java.time.Duration;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/**
 * Tests migrations with a failing target or a damaged source. {@link MigrationUnderLoadScenario}
 * checks the client's calls.
 */
final class MigrationFaultsTest {
  private static final int OBJECTS = 24;

  /** Fills the block that a test damages, and no other. */
  private static final byte MARKER = 99;

  private final MigrationUnderLoadScenario move;

  MigrationFaultsTest() throws Exception {
    move = new MigrationUnderLoadScenario(1, MigrationSafetyRules.ALL, OBJECTS);
  }

  @Test
  void aShortOutageOfTheTargetDoesNotRestartTheMove() {
    startAndFailTarget(Errno.ETIMEDOUT);
    move.run(100);

    move.failTarget(Optional.empty());
    move.finish();

    assertThat(move.target.residence()).isEqualTo(new MigrationState.Local(1));
    move.assertData(move.target);
  }

  @Test
  void aSilentTargetAbortsTheMoveAndEveryQueryGetsTheCause() {
    startAndFailTarget(Errno.ETIMEDOUT);

    move.run(260);

    assertAborted(Errno.EIO, "no progress for 50 s: injected");
    assertAborted(Errno.EIO, "no progress for 50 s: injected");
    move.assertData(move.source);
  }

  @Test
  void lateTimersDoNotExtendTheTimeout() {
    move.source.moveTick = Duration.ofMillis(400);
    startAndFailTarget(Errno.ETIMEDOUT);

    move.run(135);

    assertAborted(Errno.EIO, "no progress for 50 s: injected");
  }

  @Test
  void aTargetThatNeverAnswersAbortsTheMove() {
    move.failTarget(Optional.of(Errno.ETIMEDOUT));
    move.start();

    move.run(30);

    assertAborted(Errno.EIO, "no progress for 50 s: injected");
  }

  @Test
  void aFullTargetAbortsTheMoveAndALaterOneSucceeds() {
    startAndFailTarget(Errno.ENOSPC);
    move.run(2);
    assertAborted(Errno.ENOSPC, "injected");

    move.failTarget(Optional.empty());
    move.runUntil(() -> move.source.residence() instanceof MigrationState.Local);
    move.start();
    move.finish();

    move.assertData(move.target);
  }

  @Test
  void aDamagedBlockReadsAsEioAtTheTargetAndAllOthersMove() throws Exception {
    damageSecondBlock();

    move.start();
    move.finish();
    move.target.crash(true);

    move.assertData(move.target, 2, 3);
    assertThat(move.source.store.objectsInIndex()).isZero();
  }

  @Test
  void aDamagedBlockThatIsOverwrittenDuringTheMoveIsReadable() throws Exception {
    damageSecondBlock();
    move.start();
    move.run(1);
    assertThat(move.status().orThrow().copiedBytes()).isPositive();

    move.write(2, 2, (byte) 7);
    move.finish();

    move.assertData(move.target);
  }

  @Test
  void aDiskOutageIsNotMistakenForLostBlocks() {
    move.source.store.failReads(true);
    move.start();
    move.run(3);

    move.source.store.failReads(false);

    assertAborted(Errno.EIO, "cannot be read");
    move.assertData(move.source);
  }

  private void startAndFailTarget(Errno errno) {
    move.load(1, 2);
    move.start();
    move.run(1);
    move.failTarget(Optional.of(errno));
  }

  private void damageSecondBlock() throws Exception {
    move.source.store.stage(0, 0, 0); // keeps the block out of the index
    move.write(2, 2, MARKER);
    move.run(1);
    assertThat(move.source.store.corruptBlocksOf(MARKER)).isPositive();
  }

  private void assertAborted(Errno errno, String cause) {
    assertThat(move.status())
        .isInstanceOfSatisfying(
            Result.Failed.class,
            f -> {
              assertThat(f.errno()).isEqualTo(errno);
              assertThat(f.detail()).contains(move.target.id.toString(), cause);
            });
  }
}
