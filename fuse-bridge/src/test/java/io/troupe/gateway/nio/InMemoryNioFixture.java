package io.troupe.gateway.nio;

import io.troupe.actors.fs.Caller;
import io.troupe.fuse.memory.MemoryFileSystem;
import io.troupe.gateway.fs.InodeFileSystem;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** Opens NIO file systems on in-memory volumes. */
final class InMemoryNioFixture {
  private static final TroupeFileSystemProvider PROVIDER = new TroupeFileSystemProvider();

  private InMemoryNioFixture() {}

  static TroupeFileSystem open(InodeFileSystem memory, int umask) {
    return new TroupeFileSystem(
        PROVIDER,
        new VolumeUri("localhost:1", "v"),
        memory,
        new FileCreationDefaults(new Caller(7, 8), umask),
        () -> {});
  }

  static TroupeFileSystem open() {
    return open(MemoryFileSystem.inline(), 022);
  }

  /** Finds this process's umask by creating a directory. */
  static int umaskOf(Path local) throws IOException {
    Path made = Files.createDirectory(local.resolve("of-umask"));
    int mode = FileCreationDefaults.bits(Files.getPosixFilePermissions(made));
    Files.delete(made);
    return 0777 & ~mode;
  }
}
