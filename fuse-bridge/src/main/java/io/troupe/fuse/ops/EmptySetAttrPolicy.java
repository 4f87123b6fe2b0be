package io.troupe.fuse.ops;

import io.troupe.fuse.transport.FuseRequest;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.locks.LockSupport;

/**
 * What a SETATTR without any change does to setuid and setgid. The kernel sends the same request
 * for chown(2) with both ids -1, and before it changes the data of a file with privileges. Only the
 * caller's entries in /proc tell these cases apart.
 */
enum EmptySetAttrPolicy {
  /** A change of the data by an ordinary user, a chown by root, or an unknown cause. */
  CLEAR,
  /** A change of the data by root with CAP_FSETID. */
  KEEP,
  /** A chown by an ordinary user, for which the kernel has checked no permission. */
  CLEAR_IF_OWNER;

  private static final int ROOT = 0;
  private static final long CAP_FSETID = 1L << 4;

  /** By architecture, the numbers of chown(2), fchown(2), lchown(2) and fchownat(2). */
  private static final Map<String, Set<String>> CHOWN_CALLS =
      Map.of("amd64", Set.of("92", "93", "94", "260"), "aarch64", Set.of("54", "55"));

  // /proc names the system call only once the caller has gone to sleep in it.
  private static final int MAX_ATTEMPTS = 200;
  private static final Duration PAUSE = Duration.ofMillis(1);

  static EmptySetAttrPolicy of(FuseRequest r) {
    Set<String> chownCalls = CHOWN_CALLS.get(System.getProperty("os.arch"));
    Path thread = Path.of("/proc/" + r.pid());
    try {
      for (int i = 0; chownCalls != null && i < MAX_ATTEMPTS; i++) {
        String call = Files.readString(thread.resolve("syscall")).strip().split(" ", -1)[0];
        if (chownCalls.contains(call)) {
          return r.uid() == ROOT ? CLEAR : CLEAR_IF_OWNER;
        }
        if (!call.equals("running")) {
          return r.uid() == ROOT && maySetIds(thread) ? KEEP : CLEAR;
        }
        LockSupport.parkNanos(PAUSE.toNanos());
      }
      return CLEAR;
    } catch (IOException e) {
      return CLEAR; // the caller is in another container, or this process may not inspect it
    }
  }

  private static boolean maySetIds(Path thread) throws IOException {
    return Files.readAllLines(thread.resolve("status"), StandardCharsets.ISO_8859_1).stream()
        .filter(line -> line.startsWith("CapEff:"))
        .map(line -> Long.parseUnsignedLong(line.substring("CapEff:".length()).strip(), 16))
        .anyMatch(capabilities -> (capabilities & CAP_FSETID) != 0);
  }
}
