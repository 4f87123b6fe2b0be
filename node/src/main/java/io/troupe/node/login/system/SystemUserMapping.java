package io.troupe.node.login.system;

import com.typesafe.config.Config;
import io.troupe.node.login.UserIds;
import io.troupe.node.login.UserMapping;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** {@code system}: looks users up with getent(1) and id(1) on the node's machine. */
public final class SystemUserMapping implements UserMapping {
  private static final long TIMEOUT_SECONDS = 4;
  private static final int MAX_OUTPUT_BYTES = 1 << 20;

  /** The exit status of getent for an unknown key. */
  private static final int NOT_FOUND = 2;

  @Override
  public String name() {
    return "system";
  }

  @Override
  public Accounts open(Config config) {
    return SystemUserMapping::account;
  }

  private static Optional<UserIds> account(String user) throws IOException {
    // name:password:uid:gid:…
    String[] entry = run("getent", "--", "passwd", user).orElse("").split(":", -1);
    // Require an exact match: getent treats a number as a uid, and some name services ignore case.
    if (entry.length < 4 || !entry[0].equals(user)) {
      return Optional.empty();
    }
    String groups = run("id", "-G", "--", user).orElse("");
    try {
      List<Integer> supplementary =
          Arrays.stream(groups.split(" ", -1)).map(Integer::parseUnsignedInt).toList();
      return Optional.of(
          new UserIds(
              Integer.parseUnsignedInt(entry[2]),
              Integer.parseUnsignedInt(entry[3]),
              supplementary));
    } catch (NumberFormatException e) {
      throw new IOException("getent or id returned no numeric ids for " + user, e);
    }
  }

  private static Optional<String> run(String... command) throws IOException {
    Process process =
        new ProcessBuilder(command).redirectError(ProcessBuilder.Redirect.DISCARD).start();
    CompletableFuture.delayedExecutor(TIMEOUT_SECONDS, TimeUnit.SECONDS)
        .execute(process::destroyForcibly);
    try (var out = process.getInputStream()) {
      String output = new String(out.readNBytes(MAX_OUTPUT_BYTES), StandardCharsets.UTF_8).strip();
      int code = process.waitFor();
      if (code != 0 && code != NOT_FOUND) {
        throw new IOException(
            "%s failed with exit status %d, or took more than %d s"
                .formatted(command[0], code, TIMEOUT_SECONDS));
      }
      return code == 0 ? Optional.of(output) : Optional.empty();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("interrupted while waiting for " + command[0]);
    }
  }
}
