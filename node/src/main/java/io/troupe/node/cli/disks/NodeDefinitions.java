package io.troupe.node.cli.disks;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.troupe.node.cli.output.CommandFailedException;
import io.troupe.node.runtime.DataDiskGuard;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The directories, ports and address of the nodes that are defined on this machine, running or not.
 *
 * @param texts each definition without its comments, by the node's name
 */
record NodeDefinitions(Map<String, String> texts) {
  private static final Pattern DATA = Pattern.compile("(?m)^DATA=[\"']?([^\"'\\n]+)");
  private static final Pattern HOST = Pattern.compile("--host[ =]+'?([^\\s\"']+)");
  private static final Pattern PORT = Pattern.compile("(?:--port[ =]+|node\\.port=)(\\d{1,5})");
  private static final Pattern METRICS_PORT = Pattern.compile("node\\.metrics=\\S*:(\\d{1,5})");

  /** The shell, environment files and unit files each escape these differently. */
  private static final Pattern UNQUOTABLE = Pattern.compile("[\"'`$%\\\\\\p{Cntrl}]");

  static NodeDefinitions read(OsdServices services) throws IOException {
    Map<String, String> texts = new TreeMap<>();
    try (DirectoryStream<Path> files =
        Files.newDirectoryStream(services.directory(), "*" + services.suffix())) {
      for (Path file : files) {
        texts.put(
            String.valueOf(file.getFileName()).replaceFirst("\\.\\w+$", ""),
            new String(Files.readAllBytes(file), UTF_8).replaceAll("(?m)^\\h*#.*", ""));
      }
    }
    texts.remove("example");
    return new NodeDefinitions(texts);
  }

  /** Quotes a word for both the shell and systemd. */
  static String quote(String word) {
    requireQuotable(word);
    return word.matches("[\\w/.,:=@+-]+") ? word : "'" + word + "'";
  }

  static void requireQuotable(String word) {
    if (UNQUOTABLE.matcher(word).find()) {
      throw new CommandFailedException(
          "an OSD's paths and options cannot contain quotes, backslashes, $, % or control characters: "
              + word);
    }
  }

  /** The name of the node that has this data directory. */
  Optional<String> nameOf(Path data) throws IOException {
    Path real = DataDiskGuard.resolveLinks(data);
    for (Map.Entry<String, String> node : texts.entrySet()) {
      Optional<Path> defined = find(DATA, node.getValue()).findFirst().map(Path::of);
      if (defined.isPresent()
          && DataDiskGuard.resolveLinks(defined.get().toAbsolutePath()).equals(real)) {
        return Optional.of(node.getKey());
      }
    }
    return Optional.empty();
  }

  Optional<Integer> portOf(String name) {
    return find(PORT, texts.getOrDefault(name, "")).findFirst().map(Integer::valueOf);
  }

  boolean usesPort(int port) {
    return texts.values().stream()
        .flatMap(text -> Stream.concat(find(PORT, text), find(METRICS_PORT, text)))
        .anyMatch(Integer.toString(port)::equals);
  }

  Optional<String> host() {
    return texts.values().stream().flatMap(text -> find(HOST, text)).findFirst();
  }

  private static Stream<String> find(Pattern pattern, String text) {
    return pattern.matcher(text).results().map(match -> match.group(1));
  }
}
