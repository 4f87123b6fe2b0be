package io.troupe.fuse.ops;

import io.troupe.fuse.transport.FuseRequest;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;

/**
 * The user and groups of a request's caller. FUSE does not send the supplementary groups, so they
 * come from {@code /proc}.
 *
 * @param thread the calling thread, whose groups cannot change while it waits for the reply
 */
record CallerCredentials(int uid, int gid, int thread) {
  static CallerCredentials of(FuseRequest r) {
    return new CallerCredentials(r.uid(), r.gid(), r.pid());
  }

  boolean isRoot() {
    return uid == 0;
  }

  boolean isInGroup(int group) {
    if (gid == group) {
      return true;
    }
    try {
      return Files.readAllLines(Path.of("/proc/" + thread + "/status"), StandardCharsets.ISO_8859_1)
          .stream()
          .filter(line -> line.startsWith("Groups:"))
          .flatMap(line -> Arrays.stream(line.substring("Groups:".length()).trim().split(" ")))
          .anyMatch(Integer.toUnsignedString(group)::equals);
    } catch (IOException e) {
      return false; // the groups of a caller in another container are unknown
    }
  }
}
