package io.troupe.node.released;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.schema.AddedInLaterRelease;
import io.troupe.actors.serialization.KryoRegistrations;
import java.io.IOException;
import java.lang.reflect.RecordComponent;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.ServiceLoader;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Tests that messages and stored records stay compatible with earlier versions: they keep their ids
 * and only gain components. It writes this version's list to {@code target/messages.txt}, to be
 * recorded at release.
 */
class MessageCompatibilityTest {
  private static final Path RECORDED = Path.of("src/test/resources/released");
  private static final Path CURRENT = Path.of("target/messages.txt");
  private static final Pattern CLASS = Pattern.compile("(io\\.troupe\\.[\\w.]+)([\\w$]*)");

  static List<Path> versions() throws IOException {
    try (Stream<Path> versions = Files.list(RECORDED)) {
      return versions.map(v -> v.resolve("messages.txt")).filter(Files::exists).toList();
    }
  }

  /** Maps each Kryo id to its class name, followed by its component types or enum constants. */
  private static Map<Integer, List<String>> messages() {
    Map<Integer, List<String>> all = new TreeMap<>();
    for (KryoRegistrations r : ServiceLoader.load(KryoRegistrations.class)) {
      r.register(
          (id, type) ->
              all.put(
                  id,
                  Stream.concat(Stream.of(type.getName()), parts(type).map(Component::description))
                      .toList()));
    }
    return all;
  }

  private record Component(String description, boolean added) {}

  private static Stream<Component> parts(Class<?> type) {
    return type.isEnum()
        ? Arrays.stream(type.getEnumConstants()).map(c -> new Component(((Enum<?>) c).name(), true))
        : Arrays.stream(type.getRecordComponents()).map(MessageCompatibilityTest::part);
  }

  private static Component part(RecordComponent c) {
    return new Component(c.getType().getName(), c.isAnnotationPresent(AddedInLaterRelease.class));
  }

  @Test
  void writesCurrentMessageList() throws IOException {
    List<String> lines =
        messages().entrySet().stream()
            .map(e -> e.getKey() + " " + String.join(" ", e.getValue()))
            .toList();

    Files.write(CURRENT, lines);

    assertThat(lines).hasSizeGreaterThan(150);
  }

  @ParameterizedTest
  @MethodSource("versions")
  void messagesOnlyGainComponents(Path recorded) throws IOException {
    Map<Integer, List<String>> now = messages();
    for (String line : withCurrentNames(Files.readString(recorded)).lines().toList()) {
      List<String> words = List.of(line.split(" ", -1));
      List<String> before = words.subList(1, words.size());
      List<String> after = now.get(Integer.parseInt(words.getFirst()));

      assertThat(after).as("%s in %s", line, recorded).startsWith(before.toArray(String[]::new));
      assertThat(addedTo(after, before.size() - 1))
          .as("@AddedInLaterRelease behind: %s", line)
          .isTrue();
    }
  }

  /** Kryo writes ids instead of class names, so a class may be renamed if it keeps its id. */
  private static String withCurrentNames(String recorded) throws IOException {
    Map<String, String> renamed =
        Files.readAllLines(RECORDED.resolve("renamed.txt")).stream()
            .map(line -> line.split(" ", -1))
            .collect(Collectors.toMap(names -> names[0], names -> names[1]));
    // A nested class follows its top-level class, unless it has a line of its own.
    return CLASS
        .matcher(recorded)
        .replaceAll(
            name ->
                Matcher.quoteReplacement(
                    renamed.getOrDefault(
                        name.group(),
                        renamed.getOrDefault(name.group(1), name.group(1)) + name.group(2))));
  }

  private static boolean addedTo(List<String> type, int before) {
    try {
      return parts(Class.forName(type.getFirst())).skip(before).allMatch(Component::added);
    } catch (ClassNotFoundException e) {
      throw new AssertionError(e);
    }
  }
}
