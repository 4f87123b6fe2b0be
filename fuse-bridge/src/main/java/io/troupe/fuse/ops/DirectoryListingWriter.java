package io.troupe.fuse.ops;

import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.DirectoryEntry;
import io.troupe.actors.fs.FileType;
import io.troupe.actors.volume.DirectoryPage;
import io.troupe.fuse.protocol.FuseDirent;
import io.troupe.fuse.protocol.FuseEntryReply;
import io.troupe.fuse.protocol.FuseReadRequest;
import io.troupe.fuse.transport.FuseRequest;

/**
 * The shared implementation of READDIR and READDIRPLUS. An entry's offset is its cookie, with 1 for
 * "." and 2 for "..", so a listing can resume anywhere despite concurrent changes. Offset 0
 * restarts it.
 */
final class DirectoryListingWriter {
  static final long SELF = 1;
  static final long PARENT = 2;

  private static final int MAX_ENTRIES = 4096;

  // Assumed name length for sizing a page. Entries that do not fit are fetched again.
  private static final int TYPICAL_NAME_BYTES = 16;

  private static final byte[] DOT = {'.'};
  private static final byte[] DOT_DOT = {'.', '.'};

  private final FuseSession session;
  private final boolean withAttributes;

  DirectoryListingWriter(FuseSession session, boolean withAttributes) {
    this.session = session;
    this.withAttributes = withAttributes;
  }

  void handle(FuseRequest r) {
    long offset = FuseReadRequest.offset(r.memory(), r.body());
    int capacity =
        Math.min(FuseReadRequest.size(r.memory(), r.body()), FuseRequest.MAX_PAYLOAD_BYTES);
    if (offset == 0) {
      session.attributes().last(r.nodeId()).ifPresent(session.accessTimes()::onRead);
    }
    long cookie = offset <= PARENT ? 0 : offset;
    int entries = Math.clamp(capacity / entryBytes(TYPICAL_NAME_BYTES) + 1, 1, MAX_ENTRIES);
    r.replyWhenDone(
        session.fs().readDirectory(r.nodeId(), cookie, entries),
        (request, page) -> reply(request, page, offset, capacity));
  }

  private int entryBytes(int nameLength) {
    return (withAttributes ? FuseEntryReply.BYTES : 0) + FuseDirent.bytes(nameLength);
  }

  private void reply(FuseRequest r, DirectoryPage page, long offset, int capacity) {
    long inode = r.nodeId();
    int used = 0;
    if (offset < SELF) {
      used = add(r, used, capacity, inode, SELF, DOT);
    }
    if (offset < PARENT) {
      used = add(r, used, capacity, page.parent(), PARENT, DOT_DOT);
    }
    for (DirectoryEntry e : page.entries()) {
      Attributes a = e.attributes();
      byte[] name = e.name().bytes();
      if (used + entryBytes(name.length) > capacity) {
        break;
      }
      long at = (long) FuseRequest.REPLY_BODY + used;
      if (withAttributes) {
        session.names().reported(inode, e.name(), a);
        FuseReplyWriter.entry(session, r, at, e.name(), a);
        at += FuseEntryReply.BYTES;
      }
      FuseDirent.write(r.memory(), at, a.inode(), e.cookie(), a.type().direntType(), name);
      used += entryBytes(name.length);
    }
    if (used == 0 && !(page.last() && page.entries().isEmpty())) {
      // An empty reply would silently truncate the listing.
      throw new IllegalStateException(
          page.entries().isEmpty()
              ? "the directory listing returned an empty page before its end"
              : "the reply buffer is too small for one entry");
    }
    r.reply(used);
  }

  private int add(FuseRequest r, int used, int capacity, long inode, long offset, byte[] name) {
    int bytes = entryBytes(name.length);
    if (used + bytes > capacity) {
      return used;
    }
    long at = (long) FuseRequest.REPLY_BODY + used;
    if (withAttributes) {
      FuseEntryReply.writeUncounted(r.memory(), at);
      at += FuseEntryReply.BYTES;
    }
    FuseDirent.write(r.memory(), at, inode, offset, FileType.DIRECTORY.direntType(), name);
    return used + bytes;
  }
}
