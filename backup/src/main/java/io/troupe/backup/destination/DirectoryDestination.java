package io.troupe.backup.destination;

import io.troupe.backup.BackupException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.FileSystemLoopException;
import java.nio.file.FileVisitOption;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Stream;

/**
 * A destination in a directory. A file is written and synced in {@code tmp}, and then gets its
 * name.
 */
public final class DirectoryDestination implements Destination {
  private static final String TEMPORARY = "tmp";
  private static final String TEMPORARY_PREFIX = "troupe-";
  private static final String RANDOM_UUID =
      "[0-9a-f]{8}-[0-9a-f]{4}-4[0-9a-f]{3}-[89ab][0-9a-f]{3}-[0-9a-f]{12}";
  private static final Set<PosixFilePermission> OWNER_ONLY =
      PosixFilePermissions.fromString("rwx------");

  /** The depth of {@code XX/ID} in {@code packs}. Deeper trees are not part of a repository. */
  private static final int MAX_LISTED_DEPTH = 2;

  /** The JDK copies heap buffers through a native buffer of the same size, which it then keeps. */
  private static final int MAX_TRANSFER_BYTES = 1 << 20;

  private final Path root;
  private final String label;

  public DirectoryDestination(Path root) {
    this.root = root.toAbsolutePath();
    this.label = root.toString();
  }

  @Override
  public boolean create(String name, byte[] content, int length) {
    Path target = root.resolve(name);
    try {
      createDirectory(parentOf(target));
      boolean isNew =
          length == 0 ? createEmpty(target) : writeAndPublish(target, content, length, false);
      sync(parentOf(target));
      return isNew;
    } catch (IOException e) {
      throw failure("write to", e);
    }
  }

  @Override
  public void replace(String name, byte[] content) {
    Path target = root.resolve(name);
    try {
      var unused = writeAndPublish(target, content, content.length, true);
      sync(parentOf(target));
    } catch (IOException e) {
      throw failure("write to", e);
    }
  }

  /** Needs no temporary file, so locks can be taken on a full disk and while a prune runs. */
  private static boolean createEmpty(Path target) throws IOException {
    try {
      Files.createFile(target);
      return true;
    } catch (FileAlreadyExistsException e) {
      return false;
    }
  }

  private boolean writeAndPublish(Path target, byte[] content, int length, boolean replaces)
      throws IOException {
    Path temporary = root.resolve(TEMPORARY).resolve(TEMPORARY_PREFIX + UUID.randomUUID());
    createDirectory(parentOf(temporary));
    try {
      try (FileChannel file =
          FileChannel.open(temporary, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE)) {
        for (int at = 0; at < length; ) {
          at += file.write(ByteBuffer.wrap(content, at, Math.min(MAX_TRANSFER_BYTES, length - at)));
        }
        file.force(true);
      }
      if (replaces) {
        copyAccessRights(target, temporary);
        Files.move(temporary, target, StandardCopyOption.ATOMIC_MOVE);
      } else {
        publish(temporary, target);
      }
      return true;
    } catch (FileAlreadyExistsException e) {
      return false;
    } finally {
      Files.deleteIfExists(temporary);
    }
  }

  /** A file that root replaces must stay readable for the user who makes the backups. */
  private static void copyAccessRights(Path from, Path to) {
    try {
      for (String name : List.of("posix:permissions", "unix:uid", "unix:gid")) {
        Files.setAttribute(to, name, Files.getAttribute(from, name), LinkOption.NOFOLLOW_LINKS);
      }
    } catch (IOException e) {
      // Only root may give a file away, and some file systems have neither owners nor modes.
    }
  }

  /**
   * Unlike a rename, a link never replaces a file. Some file systems, such as exFAT, have no links.
   */
  private static void publish(Path temporary, Path target) throws IOException {
    try {
      Files.createLink(target, temporary);
    } catch (FileAlreadyExistsException e) {
      throw e;
    } catch (FileSystemException | UnsupportedOperationException e) {
      Files.move(temporary, target);
    }
  }

  /**
   * An unencrypted backup has the files of all users, so only its owner may enter its folders. The
   * root may already exist with a wider mode.
   */
  private void createDirectory(Path directory) throws IOException {
    if (Files.isDirectory(directory)) {
      return;
    }
    createDirectory(parentOf(directory));
    if (directory.startsWith(root)) {
      Files.createDirectories(directory, PosixFilePermissions.asFileAttribute(OWNER_ONLY));
    } else {
      Files.createDirectories(directory);
    }
    sync(parentOf(directory));
  }

  private static Path parentOf(Path path) {
    return Objects.requireNonNull(path.getParent());
  }

  private static void sync(Path directory) throws IOException {
    try (FileChannel channel = FileChannel.open(directory)) {
      channel.force(true);
    }
  }

  @Override
  public Optional<byte[]> read(String name) {
    return read(name, 0, Integer.MAX_VALUE);
  }

  @Override
  public Optional<byte[]> read(String name, long offset, int length) {
    try (FileChannel file = FileChannel.open(root.resolve(name))) {
      byte[] bytes = new byte[Math.clamp(file.size() - offset, 0, length)];
      for (int at = 0; at < bytes.length; ) {
        int count =
            file.read(
                ByteBuffer.wrap(bytes, at, Math.min(MAX_TRANSFER_BYTES, bytes.length - at)),
                offset + at);
        if (count < 0) {
          return Optional.of(Arrays.copyOf(bytes, at));
        }
        at += count;
      }
      return Optional.of(bytes);
    } catch (NoSuchFileException e) {
      return Optional.empty();
    } catch (AccessDeniedException e) {
      throw failure("read " + name + " in", e);
    } catch (IOException e) {
      throw new UnreadableFileException(
          String.valueOf(failure("read " + name + " in", e).getMessage()), e);
    }
  }

  @Override
  public List<StoredFile> list(String folder) {
    List<StoredFile> files = new ArrayList<>();
    try {
      Files.walkFileTree(
          root.resolve(folder),
          Set.of(FileVisitOption.FOLLOW_LINKS),
          MAX_LISTED_DEPTH,
          new SimpleFileVisitor<>() {
            @Override
            public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) {
              if (attributes.isRegularFile()) {
                files.add(new StoredFile(root.relativize(file).toString(), attributes.size()));
              }
              return FileVisitResult.CONTINUE;
            }

            @Override
            public FileVisitResult visitFileFailed(Path file, IOException e) throws IOException {
              if (e instanceof NoSuchFileException || e instanceof FileSystemLoopException) {
                return FileVisitResult.CONTINUE;
              }
              throw e;
            }
          });
    } catch (IOException e) {
      throw failure("list", e);
    }
    files.sort(Comparator.comparing(StoredFile::name));
    return files;
  }

  @Override
  public void delete(String name) {
    Path file = root.resolve(name);
    try {
      if (Files.deleteIfExists(file)) {
        sync(parentOf(file));
      }
    } catch (IOException e) {
      throw failure("delete " + name + " in", e);
    }
  }

  /**
   * The destination may share {@code tmp} with its user, so only the name proves that Troupe wrote
   * a file. Release 0.3 used bare UUIDs, as other programs do. These count as Troupe's only in a
   * {@code tmp} that has the mode that Troupe gives it, and holds nothing else.
   */
  @Override
  public void deleteIncompleteFiles() {
    Path folder = root.resolve(TEMPORARY);
    if (!Files.isDirectory(folder)) {
      return;
    }
    try (Stream<Path> listing = Files.list(folder)) {
      List<Path> entries = listing.toList();
      String anyRelease = "(" + TEMPORARY_PREFIX + ")?" + RANDOM_UUID;
      boolean isExclusive =
          Files.getPosixFilePermissions(folder, LinkOption.NOFOLLOW_LINKS).equals(OWNER_ONLY)
              && entries.stream().allMatch(entry -> isFileNamed(entry, anyRelease));
      for (Path entry : entries) {
        if (isExclusive || isFileNamed(entry, TEMPORARY_PREFIX + RANDOM_UUID)) {
          Files.deleteIfExists(entry);
        }
      }
    } catch (IOException e) {
      throw failure("clean " + TEMPORARY + " in", e);
    }
  }

  private static boolean isFileNamed(Path entry, String pattern) {
    return String.valueOf(entry.getFileName()).matches(pattern)
        && Files.isRegularFile(entry, LinkOption.NOFOLLOW_LINKS);
  }

  private BackupException failure(String action, IOException e) {
    String cause =
        switch (e) {
          case AccessDeniedException _ -> "permission denied";
          case FileAlreadyExistsException f -> f.getFile() + " is not a directory";
          case FileSystemException f when f.getReason() != null -> f.getReason();
          default -> String.valueOf(e.getMessage());
        };
    return cause.contains("No space left") || cause.contains("quota exceeded")
        ? new DestinationFullException(this, e)
        : new BackupException("cannot %s %s: %s".formatted(action, this, cause), e);
  }

  @Override
  public String toString() {
    return label;
  }
}
