package io.troupe.fuse.ops;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Caller;
import io.troupe.actors.fs.Name;
import io.troupe.fuse.Intercepted;
import io.troupe.fuse.memory.MemoryFileSystem;
import io.troupe.fuse.protocol.InvalInodeOut;
import io.troupe.fuse.protocol.Opcode;
import io.troupe.fuse.protocol.SetAttrIn;
import io.troupe.fuse.protocol.Validity;
import java.time.Instant;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests that a missing inode gives ESTALE, and only a missing name ENOENT. */
@Timeout(30)
class StaleInodesTest {
  private static final Validity SECOND = new Validity(1, 0);
  private static final int ESTALE = -Errno.ESTALE.code();
  private static final int ENOENT = -Errno.ENOENT.code();
  private static final long GONE = 77;

  private final MemoryFileSystem memory = MemoryFileSystem.inline();

  /** Like the cluster, returns ENOENT for missing inodes as well as missing names. */
  private final Intercepted cluster =
      new Intercepted(
          memory,
          (method, arguments) ->
              arguments.length > 0 && arguments[0].equals(GONE)
                  ? Optional.of(CompletableFuture.completedFuture(Result.failed(Errno.ENOENT)))
                  : Optional.empty());

  private final ScriptedKernel kernel =
      new ScriptedKernel(
          new Operations(
              cluster.fs(),
              new Caching(SECOND, SECOND, Validity.NONE, true, true),
              () -> Instant.EPOCH));

  @AfterEach
  void end() {
    kernel.close();
  }

  private int errorOf(int opcode, Object... parts) {
    return kernel.ask(opcode, GONE, parts).error();
  }

  @Test
  void inodesByNumber() {
    assertThat(errorOf(Opcode.GETATTR, new byte[16])).isEqualTo(ESTALE);
    assertThat(errorOf(Opcode.SETATTR, SetAttrIn.MODE, new byte[84])).isEqualTo(ESTALE);
    assertThat(errorOf(Opcode.SETATTR, SetAttrIn.SIZE, new byte[84])).isEqualTo(ESTALE);
    assertThat(errorOf(Opcode.OPEN, 0, 0)).isEqualTo(ESTALE);
    assertThat(errorOf(Opcode.OPEN, 01001, 0)).isEqualTo(ESTALE);
    assertThat(errorOf(Opcode.READLINK)).isEqualTo(ESTALE);
    assertThat(errorOf(Opcode.GETXATTR, 0, 0, "user.a")).isEqualTo(ESTALE);
    assertThat(errorOf(Opcode.LISTXATTR, 0, 0)).isEqualTo(ESTALE);
    assertThat(errorOf(Opcode.SETXATTR, 0, 0, "user.a")).isEqualTo(ESTALE);
    assertThat(errorOf(Opcode.REMOVEXATTR, "user.a")).isEqualTo(ESTALE);
    assertThat(errorOf(Opcode.READDIR, 0L, 0L, 4096, 0, 0L, 0, 0)).isEqualTo(ESTALE);
    assertThat(kernel.ask(Opcode.LINK, 1, GONE, "l").error()).isEqualTo(ESTALE);
  }

  @Test
  void directoriesThatANameIsLookedForIn() {
    assertThat(errorOf(Opcode.CREATE, 01, 0644, 0, 0, "f")).isEqualTo(ESTALE);
    assertThat(errorOf(Opcode.MKDIR, 0755, 0, "d")).isEqualTo(ESTALE);
    assertThat(errorOf(Opcode.MKNOD, 0100644, 0, 0, 0, "n")).isEqualTo(ESTALE);
    assertThat(errorOf(Opcode.SYMLINK, "s", "target")).isEqualTo(ESTALE);
    assertThat(errorOf(Opcode.UNLINK, "f")).isEqualTo(ESTALE);
    assertThat(errorOf(Opcode.RMDIR, "d")).isEqualTo(ESTALE);
    assertThat(errorOf(Opcode.RENAME, 1L, "a", "b")).isEqualTo(ESTALE);
  }

  @Test
  void namesThatAreNotThere() {
    assertThat(kernel.ask(Opcode.LOOKUP, 1, "f").error()).isEqualTo(ENOENT);
    assertThat(kernel.ask(Opcode.UNLINK, 1, "f").error()).isEqualTo(ENOENT);
    assertThat(kernel.ask(Opcode.RMDIR, 1, "f").error()).isEqualTo(ENOENT);
    assertThat(kernel.ask(Opcode.RENAME, 1, 1L, "f", "g").error()).isEqualTo(ENOENT);
    assertThat(kernel.ask(Opcode.RENAME2, 1, 1L, 0, 0, "f", "g").error()).isEqualTo(ENOENT);
  }

  /**
   * After ESTALE, a thread opens the file that its next lookup found, with the attributes at open
   * time.
   */
  @Test
  void whatIsHeldForALookupIsOpenedAsItIsByThen() {
    long file = newFile();
    kernel.asksFor(4711);
    assertThat(errorOf(Opcode.OPEN, 0, 0)).isEqualTo(ESTALE);
    assertThat(kernel.ask(Opcode.LOOKUP, 1, "f").error()).isZero();
    memory.truncate(file, 100).toCompletableFuture().join().orThrow();

    ScriptedKernel.Reply first = kernel.ask(Opcode.OPEN, file, 0, 0);

    assertThat(first.error()).isEqualTo(InvalInodeOut.CODE);
    assertThat(kernel.reply().error()).isZero();
    assertThat(cluster.calls("open")).as("that of the lookup").isEqualTo(1);
  }

  private long newFile() {
    return memory
        .makeNode(1, Name.of("f"), 0100644, 0, new Caller(5, 6))
        .toCompletableFuture()
        .join()
        .orThrow()
        .inode();
  }

  @Test
  void aFileIsFoundByItsNumberAlone() {
    long file = newFile();

    assertThat(kernel.ask(Opcode.LOOKUP, file, ".").error()).isZero();
    assertThat(kernel.ask(Opcode.LOOKUP, GONE, ".").error()).isEqualTo(ENOENT);
  }
}
