package io.troupe.hadoop;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;

/**
 * Translates between ids and names in one of this machine's databases, such as passwd. Thread-safe.
 */
final class AccountNames {
  private static final int MAX_KNOWN = 10_000;

  private final String database;
  private final Map<Integer, String> names = new ConcurrentHashMap<>();

  AccountNames(String database) {
    this.database = database;
  }

  /** Returns the number itself if it has no name. */
  String nameOf(int id) throws IOException {
    String name = names.get(id);
    if (name == null) {
      String number = Integer.toUnsignedString(id);
      name = entry(number).map(List::getFirst).orElse(number);
      if (names.size() < MAX_KNOWN) {
        names.put(id, name);
      }
    }
    return name;
  }

  int idOf(String name) throws IOException {
    String number =
        name.matches("[0-9]{1,9}")
            ? name
            : entry(name)
                .orElseThrow(
                    () ->
                        new IOException(
                            "this machine's %s has no %s; give a numeric id"
                                .formatted(database, name)))
                .get(2);
    return Integer.parseUnsignedInt(number);
  }

  /** Unlike the files in /etc, getent also knows the accounts of LDAP. */
  private Optional<List<String>> entry(String key) throws IOException {
    Process getent =
        new ProcessBuilder("getent", "--", database, key)
            .redirectError(ProcessBuilder.Redirect.DISCARD)
            .start();
    var unused =
        getent
            .onExit()
            .orTimeout(30, TimeUnit.SECONDS)
            .whenComplete((_, _) -> getent.toHandle().destroy());
    try (InputStream out = getent.getInputStream()) {
      return Optional.of(
              List.of(new String(out.readAllBytes(), StandardCharsets.UTF_8).split(":", -1)))
          .filter(fields -> fields.size() > 2);
    }
  }
}
