package io.troupe.mrc.volume;

import static io.troupe.mrc.volume.BlockingVolumeClient.ROOT;
import static io.troupe.mrc.volume.BlockingVolumeClient.assertFailed;
import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Caller;
import io.troupe.actors.fs.Name;
import io.troupe.actors.locks.FileLockReply;
import io.troupe.actors.locks.FileLockRequest;
import io.troupe.actors.locks.Lock;
import io.troupe.actors.session.PartitionServerIncarnation;
import io.troupe.actors.session.SessionEvent;
import io.troupe.actors.volume.AttributesAndLayout;
import io.troupe.actors.volume.CreateFileReply;
import io.troupe.actors.volume.SessionOpenCount;
import io.troupe.actors.volume.VolumeCommand;
import java.util.List;
import java.util.Optional;
import org.apache.pekko.actor.testkit.typed.javadsl.TestProbe;

/** Sends clients' open, close and lock requests to a Volume under test. */
final class OpenFileDriver {
  private final VolumeEntityFixture volume;

  /** The number of the last close. */
  private long closes;

  OpenFileDriver(VolumeEntityFixture volume) {
    this.volume = volume;
  }

  void numberOfLastClose(long number) {
    closes = number;
  }

  long createAndOpen(String name, TestProbe<SessionEvent> session) {
    return volume
        .<CreateFileReply>askOk(
            r ->
                new VolumeCommand.CreateFile(
                    ROOT, Name.of(name), 0644, Caller.ROOT, false, Optional.of(session.ref()), r))
        .file()
        .attributes()
        .inode();
  }

  void open(long inode, TestProbe<SessionEvent> session) {
    volume.<AttributesAndLayout>askOk(
        r -> new VolumeCommand.OpenFile(inode, session.ref(), r, true));
  }

  void close(long inode, TestProbe<SessionEvent> session) {
    close(++closes, inode, session);
  }

  void close(long number, long inode, TestProbe<SessionEvent> session) {
    PartitionServerIncarnation now = volume.askOk(VolumeCommand.GetIncarnation::new);
    volume.<Done>askOk(
        r -> new VolumeCommand.CloseFiles(now, number, List.of(inode), session.ref(), r));
  }

  void assertOrphan(long inode) {
    assertThat(volume.attributes(inode).orThrow().nlink()).isZero();
  }

  /** Asserts that this close of an orphan deletes it. */
  void assertDeletedOnClose(long inode, TestProbe<SessionEvent> session) {
    assertOrphan(inode);
    close(inode, session);
    volume.expectDelete();
    assertFailed(Errno.ENOENT, volume.attributes(inode));
  }

  void unlink(String name) {
    volume.<Done>askOk(r -> new VolumeCommand.Unlink(ROOT, Name.of(name), r));
  }

  void reopen(long round, TestProbe<SessionEvent> session, SessionOpenCount... files) {
    PartitionServerIncarnation now = volume.askOk(VolumeCommand.GetIncarnation::new);
    volume.<Done>askOk(
        r -> new VolumeCommand.Reopen(now, round, session.ref(), List.of(files), r, 0));
  }

  /** Reports all locks that a client holds and wants on a file. */
  FileLockReply reportLocks(
      long number,
      long inode,
      TestProbe<SessionEvent> session,
      List<Lock> held,
      FileLockRequest... requests) {
    PartitionServerIncarnation now = volume.askOk(VolumeCommand.GetIncarnation::new);
    return volume.askOk(
        r ->
            new VolumeCommand.TellLocks(
                inode, now, session.ref(), number, held, List.of(requests), r, 0));
  }

  Result<Done> claimLocks(long inode, TestProbe<SessionEvent> session) {
    return volume.ask(r -> new VolumeCommand.ClaimLocks(inode, session.ref(), r, true, 0, 0));
  }
}
