package io.troupe.fuse.ops;

import io.troupe.fuse.transport.FuseRequest;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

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
    return gid == group || groups().map(all -> all.contains(group)).orElse(false);
  }

  /** Returns all groups; empty if they are unknown, as for a caller in another container. */
  Optional<Set<Integer>> groups() {
    try {
      Stream<Integer> supplementary =
          Files.readAllLines(Path.of("/proc/" + thread + "/status"), StandardCharsets.ISO_8859_1)
              .stream()
              .filter(line -> line.startsWith("Groups:"))
              .flatMap(line -> Arrays.stream(line.substring("Groups:".length()).trim().split(" ")))
              .filter(id -> !id.isEmpty())
              .map(Integer::parseUnsignedInt);
      return Optional.of(Stream.concat(Stream.of(gid), supplementary).collect(Collectors.toSet()));
    } catch (IOException e) {
      return Optional.empty();
    }
  }
}
