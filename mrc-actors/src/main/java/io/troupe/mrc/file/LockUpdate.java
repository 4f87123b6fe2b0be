package io.troupe.mrc.file;

import io.troupe.actors.file.FileCommand;
import io.troupe.actors.session.SessionEvent;
import io.troupe.actors.volume.VolumeCommand;
import java.util.Map;
import java.util.Optional;
import org.apache.pekko.actor.typed.ActorRef;

/**
 * A Volume's message to the File whose locks several clients share. It carries all that the Volume
 * knows about their sessions, so the next update makes up for a lost one.
 *
 * @param version counts the updates for this file
 * @param members the sessions that have reported their locks, and still have the file open
 * @param suspendedAt the version at which all waiting requests were last cancelled
 * @param request a member's {@link VolumeCommand.TellLocks} or {@link VolumeCommand.FindLock}
 * @param mayAnswer false if another client may have locks that it has not reported. The Volume then
 *     answers the request itself
 */
public record LockUpdate(
    PublishedLocks published,
    long version,
    Map<ActorRef<SessionEvent>, Member> members,
    long suspendedAt,
    Optional<VolumeCommand.Asked> request,
    boolean mayAnswer)
    implements FileCommand.Local {
  /**
   * A session's membership.
   *
   * @param clientId identifies the client among lock owners, in all files of the partition
   * @param since tells it from an earlier membership, whose locks were released
   */
  public record Member(long clientId, long since) {}
}
