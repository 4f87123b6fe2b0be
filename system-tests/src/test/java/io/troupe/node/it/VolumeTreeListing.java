package io.troupe.node.it;

import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.DirectoryEntry;
import io.troupe.actors.fs.FileTime;
import io.troupe.actors.fs.Name;
import io.troupe.actors.volume.DirectoryPage;
import io.troupe.gateway.fs.InodeFileSystem;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;

/**
 * Lists a volume's entries as sorted lines in the format of {@code released/list.py}, without
 * mounting it.
 */
final class VolumeTreeListing {
  private static final long LIMIT_SECONDS = 60;
  private static final int CHUNK_BYTES = 1 << 20;

  private final InodeFileSystem fs;
  private final List<String> lines = new ArrayList<>();

  private VolumeTreeListing(InodeFileSystem fs) {
    this.fs = fs;
  }

  static List<String> of(InodeFileSystem fs, long root) throws Exception {
    VolumeTreeListing listing = new VolumeTreeListing(fs);
    listing.walk(root, ".");
    return listing.lines.stream().sorted().toList();
  }

  private static <T> T await(CompletionStage<Result<T>> stage) throws Exception {
    return stage.toCompletableFuture().get(LIMIT_SECONDS, TimeUnit.SECONDS).orThrow();
  }

  private void walk(long directory, String path) throws Exception {
    long cookie = 0;
    boolean last = false;
    while (!last) {
      DirectoryPage page = await(fs.readDirectory(directory, cookie, 100));
      for (DirectoryEntry entry : page.entries()) {
        String below = path + "/" + escaped(entry.name().bytes());
        Attributes a = await(fs.lookup(directory, entry.name()));
        lines.add(line(below, a));
        if (a.isDirectory()) {
          walk(a.inode(), below);
        }
        cookie = entry.cookie();
      }
      last = page.last();
    }
  }

  private String line(String path, Attributes a) throws Exception {
    StringBuilder line = new StringBuilder(path);
    line.append(' ').append(kind(a));
    line.append(" %04o %d:%d".formatted(a.mode() & 07777, a.uid(), a.gid()));
    if (!a.isDirectory()) {
      line.append(" links=").append(a.nlink());
    }
    switch (a.type()) {
      case REGULAR ->
          line.append(" size=").append(a.sizeBytes()).append(' ').append(content(a.inode()));
      case SYMLINK -> line.append(' ').append(hex(await(fs.readLink(a.inode())), 32));
      case CHARACTER_DEVICE, BLOCK_DEVICE ->
          line.append(' ').append(a.rdev() >> 8 & 0xfff).append(':').append(a.rdev() & 0xff);
      case DIRECTORY, FIFO, SOCKET -> {}
    }
    if (path.startsWith("./times/")) {
      FileTime t = a.mtime();
      line.append(" mtime=").append(t.seconds() * 1_000_000_000 + t.nanos());
    }
    if (a.isRegular() || a.isDirectory()) {
      List<Name> names = new ArrayList<>(await(fs.listXattrs(a.inode())));
      names.sort(Comparator.naturalOrder());
      for (Name name : names) {
        line.append(' ').append(name).append('=');
        line.append(hex(await(fs.getXattr(a.inode(), name)), 16));
      }
    }
    return line.toString();
  }

  private static String kind(Attributes a) {
    return switch (a.type()) {
      case REGULAR -> "file";
      case DIRECTORY -> "dir";
      case SYMLINK -> "link";
      case FIFO -> "fifo";
      case CHARACTER_DEVICE -> "char";
      case BLOCK_DEVICE -> "block";
      case SOCKET -> "socket";
    };
  }

  private String content(long inode) throws Exception {
    MessageDigest digest = sha256();
    long handle = await(fs.open(inode, false)).handle();
    try (Arena arena = Arena.ofShared()) {
      MemorySegment piece = arena.allocate(CHUNK_BYTES);
      long offset = 0;
      int read = CHUNK_BYTES;
      while (read == CHUNK_BYTES) {
        read = await(fs.read(handle, offset, piece));
        digest.update(piece.asSlice(0, read).asByteBuffer());
        offset += read;
      }
    }
    await(fs.release(handle));
    return HexFormat.of().formatHex(digest.digest()).substring(0, 32);
  }

  private static String hex(byte[] bytes, int digits) {
    return HexFormat.of().formatHex(sha256().digest(bytes)).substring(0, digits);
  }

  private static MessageDigest sha256() {
    try {
      return MessageDigest.getInstance("SHA-256");
    } catch (NoSuchAlgorithmException e) {
      throw new AssertionError(e);
    }
  }

  /** Escapes bytes as Python does. */
  private static String escaped(byte[] name) {
    StringBuilder text = new StringBuilder();
    for (byte b : name) {
      switch (b) {
        case '\n' -> text.append("\\n");
        case '\\' -> text.append("\\\\");
        default -> {
          if (b >= ' ' && b < 0x7f) {
            text.append((char) b);
          } else {
            text.append("\\x%02x".formatted(b));
          }
        }
      }
    }
    return text.toString();
  }
}
