package io.troupe.gateway.nio;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.troupe.testkit.SeededSimulationRunner;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.nio.file.ProviderMismatchException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.function.Function;
import java.util.regex.PatternSyntaxException;
import org.junit.jupiter.api.Test;

/** Compares Troupe's paths with the JDK's Unix paths. */
final class TroupePathTest {
  private static final List<String> PARTS = List.of("a", "b", "..", ".", "", "a.txt", "b-");
  private static final String GLOB = "ab.*?{},[]!-^\\/";

  private final TroupeFileSystem fs = InMemoryNioFixture.open();

  private static String text(Random random) {
    StringBuilder text = new StringBuilder(random.nextInt(3) == 0 ? "/" : "");
    for (int i = random.nextInt(5); i > 0; i--) {
      text.append(PARTS.get(random.nextInt(PARTS.size()))).append(i > 1 ? "/" : "");
    }
    return text.toString();
  }

  private static String outcome(Function<FileSystem, Object> f, FileSystem fs) {
    try {
      return String.valueOf(f.apply(fs));
    } catch (RuntimeException e) {
      return e.getClass().getSimpleName();
    }
  }

  private static List<Object> all(Path a, Path b) {
    List<Object> all = new ArrayList<>();
    all.addAll(
        Arrays.asList(
            a,
            a.getRoot(),
            a.getFileName(),
            a.getParent(),
            a.getNameCount(),
            a.isAbsolute(),
            a.normalize(),
            a.resolve(b),
            a.resolveSibling(b),
            a.startsWith(b),
            a.endsWith(b),
            a.equals(b),
            Integer.signum(a.compareTo(b))));
    a.forEach(all::add);
    return all;
  }

  @Test
  void pathsBehaveLikeJdkPaths() {
    FileSystem jdk = FileSystems.getDefault();
    SeededSimulationRunner.each(
        5000,
        seed -> {
          Random random = new Random(seed);
          String a = text(random);
          String b = text(random);
          int from = random.nextInt(4);
          int to = random.nextInt(4);
          List<Function<FileSystem, Object>> calls =
              List.of(
                  f -> all(f.getPath(a), f.getPath(b)),
                  f -> f.getPath(a).relativize(f.getPath(b)),
                  f -> f.getPath(a).subpath(from, to),
                  f -> f.getPath(a, b, "c"));
          for (Function<FileSystem, Object> call : calls) {
            assertThat(outcome(call, fs)).as("'%s', '%s'", a, b).isEqualTo(outcome(call, jdk));
          }
        });
  }

  @Test
  void aDoubleStarMatchesEveryName() {
    for (String name : List.of("a\nb", "Icon\r", "Größe")) {
      assertThat(fs.getPathMatcher("glob:**").matches(fs.getPath("/d", name))).isTrue();
    }
  }

  @Test
  void globsAreLikeThoseOfTheJdk() {
    FileSystem jdk = FileSystems.getDefault();
    SeededSimulationRunner.each(
        5000,
        seed -> {
          Random random = new Random(seed);
          StringBuilder glob = new StringBuilder("glob:");
          for (int i = random.nextInt(8); i >= 0; i--) {
            glob.append(GLOB.charAt(random.nextInt(GLOB.length())));
          }
          String path = text(random);
          Function<FileSystem, Object> matches =
              f -> f.getPathMatcher(glob.toString()).matches(f.getPath(path));
          assertThat(outcome(matches, fs))
              .as("%s of '%s'", glob, path)
              .isEqualTo(outcome(matches, jdk));
        });
    assertThatThrownBy(() -> fs.getPathMatcher("glob:[a"))
        .isInstanceOf(PatternSyntaxException.class);
    assertThatThrownBy(() -> fs.getPathMatcher("sql:%a"))
        .isInstanceOf(UnsupportedOperationException.class);
  }

  @Test
  void preservesNonUtf8Names() {
    SeededSimulationRunner.each(
        5000,
        seed -> {
          Random random = new Random(seed);
          byte[] name = new byte[1 + random.nextInt(6)];
          random.nextBytes(name);
          byte[] text = "€😀ä".getBytes(StandardCharsets.UTF_8);
          System.arraycopy(text, 0, name, 0, Math.min(random.nextInt(10), name.length));
          for (int i = 0; i < name.length; i++) {
            name[i] = name[i] == 0 || name[i] == '/' ? (byte) 0xC3 : name[i];
          }
          TroupePath path = TroupePath.of(fs, name);

          assertThat(fs.getPath(path.toString())).isEqualTo(path);
          URI uri = path.toUri();
          assertThat(VolumeUri.parse(uri).path()).isEqualTo(path.toAbsolute().bytes());
          assertThat(new URI(uri.toString())).isEqualTo(uri);
        });
  }

  @Test
  void rejectsInvalidCharactersAndForeignPaths() {
    assertThatThrownBy(() -> fs.getPath("a\0b")).isInstanceOf(InvalidPathException.class);
    assertThatThrownBy(() -> fs.getPath("a\uD800")).isInstanceOf(InvalidPathException.class);
    assertThatThrownBy(() -> fs.getPath("a").resolve(Path.of("b")))
        .isInstanceOf(ProviderMismatchException.class);
  }

  @Test
  void urisNameNodeVolumeAndPath() {
    VolumeUri.VolumeAndPath volumeAndPath =
        VolumeUri.parse(URI.create("troupe://Node1:7600/my%20home/a%20b/c"));

    assertThat(volumeAndPath.volumeUri()).isEqualTo(new VolumeUri("node1:7600", "my home"));
    assertThat(new String(volumeAndPath.path(), StandardCharsets.UTF_8)).isEqualTo("/a b/c");
    assertThat(volumeAndPath.volumeUri().uri(volumeAndPath.path()))
        .isEqualTo(URI.create("troupe://node1:7600/my%20home/a%20b/c"));
    for (String wrong :
        List.of(
            "troupe://node1/home",
            "troupe://node1:7600",
            "troupe://node1:7600/",
            "troupe://me@node1:7600/home",
            "troupe://node1:7600/home?a=b",
            "troupe:/home",
            "file:///home")) {
      assertThatThrownBy(() -> VolumeUri.parse(URI.create(wrong)))
          .isInstanceOf(IllegalArgumentException.class)
          .hasMessageContaining(wrong);
    }
  }
}
