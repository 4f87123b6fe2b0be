package io.troupe.mrc.namespace;

import io.troupe.actors.fs.Name;
import io.troupe.actors.transaction.TransactionParticipantOperation;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * A participant's prepare record, the value of {@link MetadataTableId#INTENT}.
 *
 * <pre>
 * | format (u8) | ticket (i64) | created inode (i64) | operations (u8) | each: kind (u8), fields |
 * | if any is known, per operation: the directory that gains or loses the name, or 0 (i64) |
 * | then, per link and unlink: its directory's subtrees (i8, -1 if unknown), each (i64) |
 * </pre>
 *
 * @param createdInode the directory created for the transaction; 0 if none
 */
record TransactionPrepareRecord(
    long ticket, long createdInode, List<TransactionParticipantOperation> operations) {
  private static final byte FORMAT = 1;
  private static final int MAX_OPERATION_BYTES = 32 + Name.MAX_BYTES;

  private static final byte ENTRY = 1;
  private static final byte MAKE = 2;
  private static final byte LINK = 3;
  private static final byte UNLINK = 4;
  private static final byte REMOVE_DIRECTORY = 5;
  private static final byte MOVE = 6;

  /** Like {@link #MAKE}, with a replica count for new files. */
  private static final byte MAKE_WITH_REPLICAS = 7;

  private static final byte ADD_TO_TRASH = 8;
  private static final byte TAKE_FROM_TRASH = 9;
  private static final byte RELINK = 10;

  TransactionPrepareRecord {
    operations = List.copyOf(operations);
  }

  byte[] encode() {
    ByteBuffer out =
        ByteBuffer.allocate(18 + operations.size() * (MAX_OPERATION_BYTES + Long.BYTES));
    out.put(FORMAT).putLong(ticket).putLong(createdInode).put((byte) operations.size());
    operations.forEach(s -> encode(s, out));
    if (operations.stream().anyMatch(s -> directoryOf(s) != 0)) {
      operations.forEach(s -> out.putLong(directoryOf(s))); // older versions ignore this suffix
      operations.forEach(s -> encodeTrees(s, out));
    }
    byte[] value = new byte[out.position()];
    out.flip().get(value);
    return value;
  }

  private static void encode(TransactionParticipantOperation share, ByteBuffer out) {
    switch (share) {
      case TransactionParticipantOperation.Entry e -> {
        out.put(ENTRY).putLong(e.directory()).putLong(e.from()).putLong(e.to());
        out.put((byte) e.subdirectories()).put((byte) e.name().length()).put(e.name().bytes());
      }
      case TransactionParticipantOperation.Make m -> {
        out.put(m.newFileReplicas() == 0 ? MAKE : MAKE_WITH_REPLICAS);
        out.putShort((short) m.partition()).putLong(m.parent());
        out.putInt(m.mode()).putInt(m.uid()).putInt(m.gid());
        if (m.newFileReplicas() != 0) {
          out.put((byte) m.newFileReplicas());
        }
      }
      case TransactionParticipantOperation.Link l -> out.put(LINK).putLong(l.inode());
      case TransactionParticipantOperation.Unlink u -> out.put(UNLINK).putLong(u.inode());
      case TransactionParticipantOperation.RemoveDirectory r ->
          out.put(REMOVE_DIRECTORY).putLong(r.inode());
      case TransactionParticipantOperation.Move m ->
          out.put(MOVE).putLong(m.inode()).putLong(m.parent());
      case TransactionParticipantOperation.AddToTrash a -> {
        out.put(ADD_TO_TRASH).putLong(a.directory());
        out.put((byte) a.name().length()).put(a.name().bytes()).putLong(a.inode());
      }
      case TransactionParticipantOperation.TakeFromTrash t ->
          out.put(TAKE_FROM_TRASH)
              .putLong(t.directory())
              .putLong(t.removedMicros())
              .putLong(t.inode());
      case TransactionParticipantOperation.Relink r ->
          encodeTrees(r.trees(), out.put(RELINK).putLong(r.inode()).putLong(r.directory()));
    }
  }

  static TransactionPrepareRecord decode(byte[] value) {
    ByteBuffer in = ByteBuffer.wrap(value);
    byte format = in.get();
    if (format != FORMAT) {
      throw new IllegalStateException(
          "a transaction's prepare record has unsupported format " + format);
    }
    long ticket = in.getLong();
    long createdInode = in.getLong();
    int count = Byte.toUnsignedInt(in.get());
    List<TransactionParticipantOperation> operations = new ArrayList<>(count);
    for (int i = 0; i < count; i++) {
      operations.add(decodeOperation(in));
    }
    if (in.hasRemaining()) {
      operations.replaceAll(s -> withDirectory(s, in.getLong()));
    }
    if (in.hasRemaining()) {
      operations.replaceAll(s -> withTrees(s, in));
    }
    return new TransactionPrepareRecord(ticket, createdInode, operations);
  }

  private static TransactionParticipantOperation decodeOperation(ByteBuffer in) {
    byte kind = in.get();
    return switch (kind) {
      case ENTRY -> {
        long directory = in.getLong();
        long from = in.getLong();
        long to = in.getLong();
        int subdirectories = in.get();
        yield new TransactionParticipantOperation.Entry(
            directory, name(in), from, to, subdirectories);
      }
      case MAKE, MAKE_WITH_REPLICAS ->
          new TransactionParticipantOperation.Make(
              Short.toUnsignedInt(in.getShort()),
              in.getLong(),
              in.getInt(),
              in.getInt(),
              in.getInt(),
              kind == MAKE ? 0 : in.get(),
              List.of());
      case LINK -> new TransactionParticipantOperation.Link(in.getLong(), 0, Optional.empty());
      case UNLINK -> new TransactionParticipantOperation.Unlink(in.getLong(), 0, List.of());
      case REMOVE_DIRECTORY -> new TransactionParticipantOperation.RemoveDirectory(in.getLong());
      case MOVE -> new TransactionParticipantOperation.Move(in.getLong(), in.getLong(), 0);
      case ADD_TO_TRASH ->
          new TransactionParticipantOperation.AddToTrash(in.getLong(), name(in), in.getLong());
      case TAKE_FROM_TRASH ->
          new TransactionParticipantOperation.TakeFromTrash(
              in.getLong(), in.getLong(), in.getLong());
      case RELINK ->
          new TransactionParticipantOperation.Relink(
              in.getLong(), in.getLong(), trees(in).orElseThrow());
      default ->
          throw new IllegalStateException(
              "a transaction's prepare record has unknown operation " + kind);
    };
  }

  private static Name name(ByteBuffer in) {
    byte[] name = new byte[Byte.toUnsignedInt(in.get())];
    in.get(name);
    return Name.of(name);
  }

  private static long directoryOf(TransactionParticipantOperation share) {
    return switch (share) {
      case TransactionParticipantOperation.Link l -> l.directory();
      case TransactionParticipantOperation.Unlink u -> u.directory();
      case TransactionParticipantOperation.Move m -> m.from();
      default -> 0;
    };
  }

  private static TransactionParticipantOperation withDirectory(
      TransactionParticipantOperation share, long directory) {
    return switch (share) {
      case TransactionParticipantOperation.Link l ->
          new TransactionParticipantOperation.Link(l.inode(), directory, Optional.empty());
      case TransactionParticipantOperation.Unlink u ->
          new TransactionParticipantOperation.Unlink(u.inode(), directory, List.of());
      case TransactionParticipantOperation.Move m ->
          new TransactionParticipantOperation.Move(m.inode(), m.parent(), directory);
      default -> share;
    };
  }

  private static void encodeTrees(TransactionParticipantOperation share, ByteBuffer out) {
    switch (share) {
      case TransactionParticipantOperation.Link l ->
          l.trees().ifPresentOrElse(t -> encodeTrees(t, out), () -> out.put((byte) -1));
      case TransactionParticipantOperation.Unlink u -> encodeTrees(u.trees(), out);
      default -> {}
    }
  }

  private static void encodeTrees(List<Long> trees, ByteBuffer out) {
    out.put((byte) trees.size());
    trees.forEach(out::putLong);
  }

  private static TransactionParticipantOperation withTrees(
      TransactionParticipantOperation share, ByteBuffer in) {
    return switch (share) {
      case TransactionParticipantOperation.Link l ->
          new TransactionParticipantOperation.Link(l.inode(), l.directory(), trees(in));
      case TransactionParticipantOperation.Unlink u ->
          new TransactionParticipantOperation.Unlink(
              u.inode(), u.directory(), trees(in).orElseThrow());
      default -> share;
    };
  }

  private static Optional<List<Long>> trees(ByteBuffer in) {
    int count = in.get();
    return count < 0
        ? Optional.empty()
        : Optional.of(Stream.generate(in::getLong).limit(count).toList());
  }
}
