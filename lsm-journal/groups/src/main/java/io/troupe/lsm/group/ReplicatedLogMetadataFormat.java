package io.troupe.lsm.group;

import io.troupe.lsm.replicated.GroupMemberId;
import io.troupe.lsm.replicated.LogPosition;
import io.troupe.lsm.replicated.VoterConfiguration;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/**
 * The stored format of a group's log metadata.
 *
 * <pre>
 *   promise:    | version u8 | epoch u64 |
 *   position:   | version u8 | epoch u64 | index u64 | membership |
 *   membership: | view u32 | voters u16 | (length u16, name in UTF-8)… |
 * </pre>
 */
final class ReplicatedLogMetadataFormat {

  private static final int VERSION = 2;
  private static final int MAX_VOTERS = 1000; // a larger count indicates corruption

  private ReplicatedLogMetadataFormat() {}

  static byte[] promise(long epoch) {
    return ByteBuffer.allocate(1 + Long.BYTES).put((byte) VERSION).putLong(epoch).array();
  }

  static long promise(byte[] bytes) {
    CheckedByteReader checkedByteReader = versioned("promise", bytes);
    long epoch = checkedByteReader.number();
    checkedByteReader.expectEnd();
    return epoch;
  }

  static byte[] position(LogPositionWithMembership at) {
    byte[] membership = membership(at.membership());
    return ByteBuffer.allocate(1 + 2 * Long.BYTES + membership.length)
        .put((byte) VERSION)
        .putLong(at.position().epoch())
        .putLong(at.position().index())
        .put(membership)
        .array();
  }

  static LogPositionWithMembership position(byte[] bytes) {
    CheckedByteReader checkedByteReader = versioned("log position", bytes);
    var position = new LogPosition(checkedByteReader.number(), checkedByteReader.number());
    return new LogPositionWithMembership(position, membership(checkedByteReader));
  }

  static byte[] membership(VoterConfiguration membership) {
    List<byte[]> names = new ArrayList<>();
    int length = Integer.BYTES + Short.BYTES;
    for (GroupMemberId voter : membership.voters()) {
      byte[] name = voter.value().getBytes(StandardCharsets.UTF_8);
      names.add(name);
      length += Short.BYTES + name.length;
    }
    ByteBuffer bytes =
        ByteBuffer.allocate(length).putInt(membership.view()).putShort((short) names.size());
    names.forEach(name -> bytes.putShort((short) name.length).put(name));
    return bytes.array();
  }

  /** Decodes the remaining bytes as a membership. */
  static VoterConfiguration membership(CheckedByteReader checkedByteReader) {
    int view = checkedByteReader.i32();
    if (view < 0) {
      throw checkedByteReader.malformed("invalid membership version " + view);
    }
    int count = checkedByteReader.u16();
    if (count < 1 || count > MAX_VOTERS) {
      throw checkedByteReader.malformed(count + " voters is an invalid group size");
    }
    Set<GroupMemberId> voters = new TreeSet<>();
    for (int i = 0; i < count; i++) {
      int length = checkedByteReader.u16();
      if (length == 0) {
        throw checkedByteReader.malformed("a voter without a name");
      }
      if (!voters.add(new GroupMemberId(checkedByteReader.text(length)))) {
        throw checkedByteReader.malformed("duplicate voter");
      }
    }
    checkedByteReader.expectEnd();
    return new VoterConfiguration(view, voters);
  }

  private static CheckedByteReader versioned(String what, byte[] bytes) {
    var checkedByteReader = new CheckedByteReader(what, bytes);
    int version = checkedByteReader.u8();
    if (version != VERSION) {
      throw checkedByteReader.malformed("unsupported format version " + version);
    }
    return checkedByteReader;
  }
}
