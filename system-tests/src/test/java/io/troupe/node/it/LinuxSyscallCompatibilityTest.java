package io.troupe.node.it;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.testkit.LongTest;
import io.troupe.testkit.RequiresTestPrerequisite;
import io.troupe.testkit.TestPrerequisite;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests fallocate, ACLs, O_TMPFILE and overlayfs end to end through a mount. */
@RequiresMount
@RequiresTestPrerequisite(TestPrerequisite.PYTHON)
@LongTest
final class LinuxSyscallCompatibilityTest {
  @Test
  void callsBehaveAsOnALocalFileSystem(@TempDir Path dir) throws IOException {
    Path mount = Files.createDirectory(dir.resolve("mnt"));
    try (TroupeProcess p =
        TroupeProcess.start(
            "is mounted on",
            List.of(
                "up",
                "--mount",
                mount.toString(),
                "--data",
                dir.resolve("data").toString(),
                "--port",
                "0"))) {
      Files.writeString(mount.resolve("calls.py"), CALLS);
      assertThat(ShellRunner.run(mount, "umask 022; python3 calls.py")).isEqualTo("done\n");
      assertThat(ShellRunner.run(mount, OVERLAY)).isEqualTo("moved new\nlow\n");
      p.terminate();
    } finally {
      TroupeProcess.detach(mount);
    }
  }

  private static final String CALLS =
      """
      import ctypes, os, struct, time
      libc = ctypes.CDLL(None, use_errno=True)
      KEEP, PUNCH, ZERO = 1, 2, 16

      def allocate(fd, mode, offset, length):
          r = libc.fallocate(fd, mode, ctypes.c_long(offset), ctypes.c_long(length))
          assert r == 0, os.strerror(ctypes.get_errno())

      # What is punched reads as zeros, is a hole, and gives its space back.
      fd = os.open("full", os.O_RDWR | os.O_CREAT)
      os.write(fd, b"x" * (8 << 20)); os.fsync(fd)
      allocate(fd, KEEP | PUNCH, 1000, 8 << 20)
      assert os.fstat(fd).st_size == 8 << 20
      assert os.pread(fd, 2000, 0) == b"x" * 1000 + bytes(1000)
      assert os.lseek(fd, 4096, os.SEEK_HOLE) == 4096
      os.fsync(fd)
      end = time.time() + 30
      while os.stat("full").st_blocks > 100 and time.time() < end: time.sleep(0.2)
      assert os.stat("full").st_blocks <= 100, os.stat("full").st_blocks
      allocate(fd, ZERO, 500, 9 << 20)
      assert os.fstat(fd).st_size == (9 << 20) + 500 and os.pread(fd, 600, 0) == b"x" * 500 + bytes(100)

      # Who is on the list is let in, others are not, and what is new has the default.
      def acl(*entries):
          return struct.pack("<I", 2) + b"".join(struct.pack("<HHI", *e) for e in entries)
      NONE = 0xffffffff
      guests = acl((1, 7, NONE), (2, 7, 1001), (4, 0, NONE), (16, 7, NONE), (32, 0, NONE))
      os.chmod(".", 0o755); os.mkdir("shared")
      os.setxattr("shared", "system.posix_acl_access", guests)
      os.setxattr("shared", "system.posix_acl_default", guests)
      assert os.stat("shared").st_mode & 0o777 == 0o770
      open("shared/new", "w").write("text")
      assert os.stat("shared/new").st_mode & 0o777 == 0o660
      def reads(uid):
          child = os.fork()
          if child == 0:
              os.setgroups([]); os.setgid(uid); os.setuid(uid)
              try: os._exit(0 if open("shared/new").read() == "text" else 2)
              except PermissionError: os._exit(1)
          return os.waitstatus_to_exitcode(os.waitpid(child, 0)[1])
      assert reads(1001) == 0 and reads(1002) == 1
      os.chmod("shared/new", 0o600)
      assert reads(1001) == 1

      # A file gets its name when it is complete.
      before = os.listdir(".")
      fd = os.open(".", os.O_TMPFILE | os.O_RDWR, 0o644)
      os.write(fd, b"whole"); assert os.listdir(".") == before
      assert open("/proc/self/fd/%d" % fd).read() == "whole"
      assert libc.linkat(-100, b"/proc/self/fd/%d" % fd, -100, b"named", 0x400) == 0
      os.close(fd); assert open("named").read() == "whole"
      print("done")
      """;

  /** Uses overlayfs as containers do for their images. */
  private static final String OVERLAY =
      """
      mkdir l u w m; echo low >l/f; echo low >l/g
      mount -t overlay o -o lowerdir=l,upperdir=u,workdir=w m || exit 1
      (cd m && rm f && mv g moved && echo new >new && echo *)
      umount m; cat l/f; [ -c u/f ] && [ -c u/g ]
      """;
}
