package io.troupe.mrc;

import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.FileTime;
import io.troupe.actors.session.SessionEvent;
import io.troupe.actors.volume.AttributesAndLayout;
import io.troupe.actors.volume.OperationId;
import io.troupe.actors.volume.RequestAttemptContext;
import io.troupe.actors.volume.VolumeCommand;
import java.util.List;
import java.util.Optional;
import org.apache.pekko.actor.typed.ActorRef;

/** Creates {@link VolumeCommand} instances with defaults for tests. */
public final class VolumeCommandFixtures {
  private VolumeCommandFixtures() {}

  public static VolumeCommand.BeginTruncate beginTruncate(
      long inode,
      long sizeBytes,
      Optional<ActorRef<SessionEvent>> session,
      long writtenBytes,
      ActorRef<Result<AttributesAndLayout>> replyTo) {
    return new VolumeCommand.BeginTruncate(
        inode, sizeBytes, session, writtenBytes, replyTo, false, Optional.empty(), 0, 0);
  }

  public static VolumeCommand.ReportSize reportSize(
      long inode,
      int truncateEpoch,
      long sizeBytes,
      FileTime mtime,
      boolean clearPrivileges,
      ActorRef<Result<Attributes>> replyTo) {
    return new VolumeCommand.ReportSize(
        inode, truncateEpoch, sizeBytes, mtime, clearPrivileges, replyTo, false, Optional.empty());
  }

  public static RequestAttemptContext attempt(OperationId operation, boolean isRetry) {
    return attempt(operation, isRetry, 0, 0);
  }

  public static RequestAttemptContext attempt(
      OperationId operation, boolean isRetry, long incarnation, long deadlineMicros) {
    return new RequestAttemptContext(
        operation,
        isRetry,
        incarnation,
        deadlineMicros,
        Optional.empty(),
        0,
        false,
        Optional.empty(),
        List.of());
  }
}
