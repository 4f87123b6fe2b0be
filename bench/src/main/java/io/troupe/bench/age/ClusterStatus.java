package io.troupe.bench.age;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** The output of {@code troupe status --json}. */
record ClusterStatus(Config json) {
  /** The warnings about redundancy that no other field shows. */
  private static final Pattern REDUNDANCY =
      Pattern.compile("partition|registry|share a host|broken link");

  /** The blocks that an OSD preallocates for small writes. */
  private static final long EMPTY_OSD_BYTES = 1 << 20;

  /** The directories and small state files of three members. Sets are never removed. */
  private static final long EMPTY_SET_BYTES = 3 * (64 << 10);

  /** Skips the log lines in a command's output. */
  static Config parse(String output) {
    return ConfigFactory.parseString(
        output.lines().filter(line -> line.startsWith("{")).findFirst().orElseThrow());
  }

  /** Reads the table of {@code troupe partition list} or {@code troupe directory list}. */
  static long completeMembers(String table) {
    return table.lines().filter(line -> line.matches(".* online .* 100 %.*")).count();
  }

  private Set<String> onlineAddresses() {
    return json.getConfigList("services").stream()
        .filter(s -> s.getBoolean("online"))
        .map(s -> s.getString("address"))
        .collect(Collectors.toCollection(TreeSet::new));
  }

  /** Returns why redundancy is not full on exactly these nodes; empty if it is. */
  Optional<String> missingRedundancy(Set<String> addresses) {
    if (!onlineAddresses().equals(addresses)) {
      return Optional.of(onlineAddresses() + " are online instead of " + new TreeSet<>(addresses));
    }
    List<String> concerns = json.getStringList("concerns");
    boolean isMissing =
        json.getBoolean("copies.degraded")
            || !json.getList("coding.unansweredSets").isEmpty()
            || concerns.stream().anyMatch(REDUNDANCY.asPredicate());
    return isMissing
        ? Optional.of("redundancy is not full: " + String.join("; ", concerns))
        : Optional.empty();
  }

  /** Returns what the disks for file data may hold after all files are deleted. */
  long maxBytesWhenEmpty() {
    return onlineAddresses().size() * EMPTY_OSD_BYTES
        + json.getLong("copies.sets") * EMPTY_SET_BYTES;
  }
}
