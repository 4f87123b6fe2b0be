package io.troupe.gateway.history;

import io.troupe.actors.fs.FileType;
import io.troupe.actors.fs.Name;
import io.troupe.actors.volume.SnapshotEntryChange;
import io.troupe.actors.volume.SnapshotInode;
import java.io.DataInput;
import java.io.DataOutput;
import java.io.IOException;
import java.util.Comparator;

/**
 * One fact that {@link SnapshotDiff} has learned about an inode.
 *
 * @param name the added or removed name; for the other kinds, only the inode's parent counts
 * @param type meaningless for a name, until the diff has joined it with its inode
 * @param names the number of names of a modified inode
 */
record InodeEvent(long inode, Kind kind, EntryLocation name, FileType type, int names) {
  static final Comparator<InodeEvent> BY_NAME =
      Comparator.comparingLong((InodeEvent e) -> e.name().directory())
          .thenComparing(e -> e.name().name())
          .thenComparing(InodeEvent::kind);

  static final Comparator<InodeEvent> BY_INODE =
      Comparator.comparingLong(InodeEvent::inode).thenComparing(BY_NAME);

  static final ExternalSorter.Codec<InodeEvent> CODEC =
      new ExternalSorter.Codec<>() {
        @Override
        public void write(InodeEvent e, DataOutput out) throws IOException {
          out.writeLong(e.inode());
          out.writeUTF(e.kind().name());
          out.writeLong(e.name().directory());
          out.writeByte(e.name().name().length());
          out.write(e.name().name().bytes());
          out.writeInt(e.type().bits());
          out.writeInt(e.names());
        }

        @Override
        public InodeEvent read(DataInput in) throws IOException {
          long inode = in.readLong();
          Kind kind = Kind.valueOf(in.readUTF());
          long directory = in.readLong();
          byte[] name = new byte[in.readUnsignedByte()];
          in.readFully(name);
          return new InodeEvent(
              inode,
              kind,
              new EntryLocation(directory, Name.of(name)),
              FileType.ofMode(in.readInt()),
              in.readInt());
        }
      };

  enum Kind {
    /** The scan has returned the inode, but only its type matters. */
    SEEN,
    MODIFIED,
    NAME_REMOVED,
    NAME_ADDED
  }

  static InodeEvent of(SnapshotInode inode, boolean isModified) {
    SnapshotPathResolver.Wanted wanted = SnapshotPathResolver.Wanted.of(inode);
    return new InodeEvent(
        wanted.inode(),
        isModified ? Kind.MODIFIED : Kind.SEEN,
        new EntryLocation(wanted.parent(), Name.NONE),
        inode.attributes().type(),
        wanted.names());
  }

  static InodeEvent of(Kind kind, long directory, SnapshotEntryChange.Link link) {
    return new InodeEvent(
        link.inode(), kind, new EntryLocation(directory, link.name()), FileType.REGULAR, 0);
  }

  InodeEvent with(FileType known) {
    return new InodeEvent(inode, kind, name, known, names);
  }
}
