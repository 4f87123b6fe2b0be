package io.troupe.lsm.group;

import io.troupe.lsm.replicated.LogPosition;
import io.troupe.lsm.replicated.LogReplicationMessage;
import io.troupe.lsm.replicated.ReplicatedLogEntry;
import java.util.List;

/** Validates a peer's entries before they enter the log, which treats their content as opaque. */
final class LogEntryValidator {

  private final GroupRanges ranges;

  LogEntryValidator(GroupRanges ranges) {
    this.ranges = ranges;
  }

  /**
   * Checks that a member of this group could have sent the message.
   *
   * @throws MalformedGroupDataException if the message is invalid
   */
  void check(LogReplicationMessage message) {
    switch (message) {
      case LogReplicationMessage.Append append ->
          check(append.epoch(), append.after(), append.entries());
      case LogReplicationMessage.Fetched fetched ->
          check(fetched.epoch(), fetched.after(), fetched.entries());
      case LogReplicationMessage.Prepare prepare -> {}
      case LogReplicationMessage.Promised promised -> {}
      case LogReplicationMessage.Refused refused -> {}
      case LogReplicationMessage.Fetch fetch -> {}
      case LogReplicationMessage.Appended appended -> {}
      case LogReplicationMessage.Needed needed -> {}
      case LogReplicationMessage.Mismatch mismatch -> {}
      case LogReplicationMessage.AskMaster ask -> {}
      case LogReplicationMessage.NoMaster answer -> {}
    }
  }

  private void check(long epoch, LogPosition after, List<ReplicatedLogEntry> entries) {
    if (after.index() < 0 || after.epoch() < 0) {
      throw new MalformedGroupDataException(
          "a peer sent log entries after the invalid position " + after);
    }
    LogPosition last = after;
    for (ReplicatedLogEntry entry : entries) {
      var position = new LogPosition(entry.epoch(), entry.index());
      if (position.index() != last.index() + 1
          || position.epoch() < last.epoch()
          || position.epoch() > epoch) {
        throw new MalformedGroupDataException(
            "entry " + position + " follows " + last + " in epoch " + epoch);
      }
      if (entry.content() instanceof ReplicatedLogEntry.Batch(byte[] bytes)) {
        if (bytes.length > ReplicationGroupSettings.MAX_CONTENT_BYTES) {
          throw new MalformedGroupDataException(
              "a peer sent an oversized log entry of " + bytes.length + " bytes");
        }
        PortableBatchCodec.check(bytes, ranges);
      }
      last = position;
    }
  }
}
