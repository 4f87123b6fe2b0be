package io.troupe.mrc.namespace;

import static io.troupe.mrc.namespace.NamespaceFixture.ROOT;
import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.Caller;
import io.troupe.actors.fs.FileTime;
import io.troupe.actors.fs.FileType;
import io.troupe.actors.fs.Name;
import io.troupe.actors.volume.AttributeChange;
import io.troupe.actors.volume.RenameMode;
import io.troupe.actors.volume.XattrMode;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import org.junit.jupiter.api.Test;

/**
 * Tests that invalid requests, which a protocol client can send but no kernel does, are refused
 * without effect.
 */
class NamespaceInvalidInputTest {
  private static final long MISSING_INODE = 4711;
  private static final Name LONG = Name.of("x".repeat(256));
  private static final Name DOT = Name.of(".");
  private static final Name DOTS = Name.of("..");
  private static final Name EMPTY = Name.of("");
  private static final List<Name> UNPRINTABLE =
      List.of(
          Name.of("a/b"),
          Name.of("//"),
          Name.of(".a/b"),
          Name.of("a\0"),
          Name.of(".\0"),
          Name.of("../b"));
  private static final Name FILE = Name.of("file");
  private static final Name DIRECTORY = Name.of("directory");
  private static final Name NEW = Name.of("new");

  private final NamespaceFixture volume = new NamespaceFixture();
  private final long file = volume.file("file");
  private final long directory = volume.directory("directory");

  /** Returns all operations that would create this entry. */
  private Map<String, Function<NamespaceWriter, Result<?>>> createOperations(
      long parent, Name name) {
    return Map.of(
        "create", n -> n.creates().createFile(parent, name, 0644, Caller.ROOT, true),
        "mknod", n -> n.creates().makeNode(parent, name, FileType.FIFO.bits(), 0, Caller.ROOT),
        "mkdir", n -> n.creates().makeDirectory(parent, name, 0755, Caller.ROOT),
        "symlink", n -> n.creates().makeSymlink(parent, name, new byte[] {'t'}, Caller.ROOT),
        "link", n -> n.creates().link(file, parent, name));
  }

  private Map<String, Function<NamespaceWriter, Result<?>>> removeOperations(
      long parent, Name name) {
    return Map.of(
        "unlink", n -> n.unlinks().unlink(parent, name),
        "rmdir", n -> n.unlinks().removeDirectory(parent, name),
        "rename", n -> n.renames().rename(parent, name, ROOT, NEW, RenameMode.REPLACE));
  }

  private void allRefused(Errno errno, Map<String, Function<NamespaceWriter, Result<?>>> ops) {
    ops.forEach((name, op) -> volume.assertRefused(errno, op));
  }

  private void renameTo(Errno errno, long parent, Name name) {
    for (RenameMode mode : RenameMode.values()) {
      volume.assertRefused(errno, n -> n.renames().rename(ROOT, FILE, parent, name, mode));
    }
  }

  @Test
  void rejectsOverlongNames() {
    allRefused(Errno.ENAMETOOLONG, createOperations(ROOT, LONG));
    allRefused(Errno.ENAMETOOLONG, removeOperations(ROOT, LONG));
    volume.assertRefused(
        Errno.ENAMETOOLONG, n -> n.creates().createFile(ROOT, LONG, 0644, Caller.ROOT, false));
    renameTo(Errno.ENAMETOOLONG, ROOT, LONG);
    assertThat(volume.namespace().lookup(ROOT, LONG)).isEqualTo(Result.failed(Errno.ENAMETOOLONG));
  }

  /** See {@link Name#NONE}. */
  @Test
  void onlyAFileCanBeWithoutAName() {
    Map<String, Function<NamespaceWriter, Result<?>>> others =
        new HashMap<>(createOperations(ROOT, Name.NONE));
    others.remove("create");
    allRefused(Errno.EINVAL, others);
    volume.assertRefused(
        Errno.EINVAL,
        n -> n.creates().makeNode(ROOT, Name.NONE, FileType.REGULAR.bits(), 0, Caller.ROOT));
    renameTo(Errno.EINVAL, ROOT, Name.NONE);
  }

  @Test
  void rejectsInvalidNames() {
    for (Name name : UNPRINTABLE) {
      allRefused(Errno.EINVAL, createOperations(ROOT, name));
      allRefused(Errno.ENOENT, removeOperations(ROOT, name));
      volume.assertRefused(
          Errno.EINVAL, n -> n.creates().createFile(ROOT, name, 0644, Caller.ROOT, false));
      renameTo(Errno.EINVAL, ROOT, name);
      assertThat(volume.namespace().lookup(ROOT, name)).isEqualTo(Result.failed(Errno.ENOENT));
    }
  }

  @Test
  void rejectsEmptyName() {
    allRefused(Errno.ENOENT, createOperations(ROOT, EMPTY));
    allRefused(Errno.ENOENT, removeOperations(ROOT, EMPTY));
    volume.assertRefused(
        Errno.ENOENT, n -> n.creates().createFile(ROOT, EMPTY, 0644, Caller.ROOT, false));
    renameTo(Errno.ENOENT, ROOT, EMPTY);
    assertThat(volume.namespace().lookup(ROOT, EMPTY)).isEqualTo(Result.failed(Errno.ENOENT));
  }

  @Test
  void dotAndDotDot() {
    for (Name name : List.of(DOT, DOTS)) {
      allRefused(Errno.EEXIST, createOperations(directory, name));
      volume.assertRefused(
          Errno.EISDIR, n -> n.creates().createFile(directory, name, 0644, Caller.ROOT, false));
      volume.assertRefused(Errno.EISDIR, n -> n.unlinks().unlink(directory, name));
      volume.assertRefused(
          Errno.EINVAL, n -> n.renames().rename(directory, name, ROOT, NEW, RenameMode.REPLACE));
      renameTo(Errno.EINVAL, directory, name);
    }
    volume.assertRefused(Errno.EINVAL, n -> n.unlinks().removeDirectory(directory, DOT));
    volume.assertRefused(Errno.ENOTEMPTY, n -> n.unlinks().removeDirectory(directory, DOTS));
  }

  @Test
  void rejectsMissingParents() {
    for (long parent : new long[] {MISSING_INODE, 0, -1, Long.MIN_VALUE, 1L << 48}) {
      for (Name name : List.of(FILE, DOT, DOTS)) {
        allRefused(Errno.ENOENT, createOperations(parent, name));
        allRefused(Errno.ENOENT, removeOperations(parent, name));
        assertThat(volume.namespace().lookup(parent, name))
            .isEqualTo(
                Result.failed(Errno.ESTALE, "directory inode " + parent + " no longer exists"));
      }
      renameTo(parent >>> 48 == 0 ? Errno.ENOENT : Errno.EXDEV, parent, NEW);
      assertThat(volume.namespace().readDirectory(parent, 0, 10))
          .isEqualTo(Result.failed(Errno.ENOENT));
    }
  }

  @Test
  void rejectsNonDirectoryParents() {
    allRefused(Errno.ENOTDIR, createOperations(file, NEW));
    allRefused(Errno.ENOTDIR, removeOperations(file, NEW));
    renameTo(Errno.ENOTDIR, file, NEW);
    assertThat(volume.namespace().lookup(file, NEW)).isEqualTo(Result.failed(Errno.ENOTDIR));
    assertThat(volume.namespace().readDirectory(file, 0, 10))
        .isEqualTo(Result.failed(Errno.ENOTDIR));
  }

  @Test
  void rejectsMissingInodes() {
    Name name = Name.of("user.a");
    Optional<FileTime> t = Optional.of(volume.now());
    volume.assertRefused(Errno.ENOENT, n -> n.creates().link(MISSING_INODE, ROOT, NEW));
    volume.assertRefused(
        Errno.ENOENT,
        n -> n.attributes().setAttributes(MISSING_INODE, AttributeChange.NONE.withMode(0)));
    volume.assertRefused(
        Errno.ENOENT, n -> n.sizes().reportSize(MISSING_INODE, 0, 1, t, true, Optional.empty()));
    volume.assertRefused(
        Errno.ENOENT,
        n -> n.sizes().beginTruncate(MISSING_INODE, 0, Long.MAX_VALUE, Optional.empty()));
    volume.assertRefused(Errno.ENOENT, n -> n.endTruncate(MISSING_INODE, 1));
    volume.assertRefused(
        Errno.ENOENT, n -> n.xattrs().setXattr(MISSING_INODE, name, new byte[1], XattrMode.SET));
    volume.assertRefused(Errno.ENOENT, n -> n.xattrs().removeXattr(MISSING_INODE, name));
  }

  @Test
  void rejectsInvalidSizesAndResizingNonRegularFiles() {
    Optional<FileTime> t = Optional.of(volume.now());
    long link =
        volume.commit(n -> n.creates().makeSymlink(ROOT, NEW, new byte[3], Caller.ROOT)).inode();
    Map<Long, Errno> bad =
        Map.of(
            -1L,
            Errno.EINVAL,
            Long.MIN_VALUE,
            Errno.EINVAL,
            Attributes.MAX_SIZE_BYTES + 1,
            Errno.EFBIG,
            Long.MAX_VALUE,
            Errno.EFBIG);
    bad.forEach(
        (size, errno) -> {
          volume.assertRefused(
              errno, n -> n.sizes().beginTruncate(file, size, Long.MAX_VALUE, Optional.empty()));
          volume.assertRefused(
              errno, n -> n.sizes().reportSize(file, 0, size, t, true, Optional.empty()));
        });
    for (long size : new long[] {-1, 0, 5, Long.MAX_VALUE}) {
      volume.assertRefused(
          Errno.EISDIR,
          n -> n.sizes().beginTruncate(directory, size, Long.MAX_VALUE, Optional.empty()));
      volume.assertRefused(
          Errno.EISDIR, n -> n.sizes().reportSize(directory, 0, size, t, true, Optional.empty()));
      volume.assertRefused(
          Errno.EINVAL, n -> n.sizes().beginTruncate(link, size, Long.MAX_VALUE, Optional.empty()));
      volume.assertRefused(
          Errno.EINVAL, n -> n.sizes().reportSize(link, 0, size, t, true, Optional.empty()));
    }
  }

  @Test
  void mknodRejectsUnsupportedTypes() {
    for (int mode : new int[] {0644, FileType.MASK, FileType.DIRECTORY.bits() | 0755, 0120777}) {
      volume.assertRefused(
          Errno.EINVAL, n -> n.creates().makeNode(ROOT, NEW, mode, 0, Caller.ROOT));
    }
  }

  @Test
  void dropsUnknownModeBits() {
    long fifo =
        volume
            .commit(
                n ->
                    n.creates()
                        .makeNode(ROOT, NEW, 0x7fff_0000 | FileType.FIFO.bits(), 0, Caller.ROOT))
            .inode();

    assertThat(volume.namespace().attributes(fifo).orThrow().mode())
        .isEqualTo(FileType.FIFO.bits());
  }

  @Test
  void limitsSymlinkTargetLength() {
    volume.assertRefused(
        Errno.ENOENT, n -> n.creates().makeSymlink(ROOT, NEW, new byte[0], Caller.ROOT));
    volume.assertRefused(
        Errno.ENAMETOOLONG, n -> n.creates().makeSymlink(ROOT, NEW, new byte[4096], Caller.ROOT));
    volume.commit(n -> n.creates().makeSymlink(ROOT, NEW, new byte[4095], Caller.ROOT));
  }

  @Test
  void rejectsWrongFileType() {
    volume.assertRefused(Errno.EISDIR, n -> n.unlinks().unlink(ROOT, DIRECTORY));
    volume.assertRefused(Errno.ENOTDIR, n -> n.unlinks().removeDirectory(ROOT, FILE));
    volume.assertRefused(Errno.EPERM, n -> n.creates().link(directory, ROOT, NEW));
    volume.assertRefused(
        Errno.EISDIR, n -> n.creates().createFile(ROOT, DIRECTORY, 0644, Caller.ROOT, false));
    volume.assertRefused(
        Errno.EEXIST, n -> n.creates().createFile(ROOT, FILE, 0644, Caller.ROOT, true));
  }

  @Test
  void readdirAcceptsAnyPageSizeAndCookie() {
    for (int max : new int[] {Integer.MIN_VALUE, -1, 0, 1, Integer.MAX_VALUE}) {
      assertThat(volume.namespace().readDirectory(ROOT, -1, max).orThrow().entries()).isNotEmpty();
      assertThat(volume.namespace().readDirectory(ROOT, Long.MAX_VALUE, max).orThrow().entries())
          .isEmpty();
    }
  }
}
