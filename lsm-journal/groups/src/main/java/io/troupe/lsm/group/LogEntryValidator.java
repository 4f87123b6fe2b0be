package io.troupe.lsm.group;

import io.troupe.lsm.replicated.LogEntry;
import io.troupe.lsm.replicated.LogMessage;
import io.troupe.lsm.replicated.Position;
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
  void check(LogMessage message) {
    switch (message) {
      case LogMessage.Append append -> check(append.epoch(), append.after(), append.entries());
      case LogMessage.Fetched fetched -> check(fetched.epoch(), fetched.after(), fetched.entries());
      case LogMessage.Prepare prepare -> {}
      case LogMessage.Promised promised -> {}
      case LogMessage.Refused refused -> {}
      case LogMessage.Fetch fetch -> {}
      case LogMessage.Appended appended -> {}
      case LogMessage.Needed needed -> {}
      case LogMessage.Mismatch mismatch -> {}
      case LogMessage.AskMaster ask -> {}
      case LogMessage.NoMaster answer -> {}
    }
  }

  private void check(long epoch, Position after, List<LogEntry> entries) {
    if (after.index() < 0 || after.epoch() < 0) {
      throw new MalformedGroupDataException("entries after " + after);
    }
    Position last = after;
    for (LogEntry entry : entries) {
      var position = new Position(entry.epoch(), entry.index());
      if (position.index() != last.index() + 1
          || position.epoch() < last.epoch()
          || position.epoch() > epoch) {
        throw new MalformedGroupDataException(
            "entry " + position + " follows " + last + " in epoch " + epoch);
      }
      if (entry.content() instanceof LogEntry.Batch(byte[] bytes)) {
        if (bytes.length > GroupSettings.MAX_CONTENT_BYTES) {
          throw new MalformedGroupDataException("entry of " + bytes.length + " bytes");
        }
        PortableBatchCodec.check(bytes, ranges);
      }
      last = position;
    }
  }
}
