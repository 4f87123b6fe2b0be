package io.troupe.node.plugins;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.typesafe.config.ConfigFactory;
import io.troupe.actors.policy.AuthorizationPolicy;
import io.troupe.actors.policy.LoadedPolicy;
import java.io.IOException;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.jar.JarEntry;
import java.util.jar.JarOutputStream;
import java.util.stream.Collectors;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.Assertions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(120)
final class PluginLoaderTest {
  @TempDir Path dir;

  private static String policy(String header, String name, String body) {
    return """
   import io.troupe.actors.policy.*;
   %s implements AuthorizationPolicy {
     public String name() { return "%s"; }
     public boolean permits(AccessRequest request) { return true; }
     %s
   }
   """
        .formatted(header, name, body);
  }

  private Path write(String name, String text) throws IOException {
    Path file = dir.resolve(name);
    chmod(Files.createDirectories(Objects.requireNonNull(file.getParent())), "rwxr-xr-x");
    return chmod(Files.writeString(file, text), "rw-r--r--");
  }

  private static Path chmod(Path path, String mode) throws IOException {
    return Files.setPosixFilePermissions(path, PosixFilePermissions.fromString(mode));
  }

  private Map<String, LoadedPolicy> load() throws IOException {
    return PluginLoader.load(
            List.of(PluginDirectory.scan(dir, PluginDirectory.processUid())),
            List.of(),
            ConfigFactory.empty())
        .stream()
        .filter(p -> !p.isBuiltIn())
        .collect(Collectors.toMap(LoadedPolicy::name, p -> p));
  }

  private List<String> problems() {
    return Assertions.assertThrows(PluginException.class, this::load).problems().stream()
        .map(line -> line.replace(dir + "/", ""))
        .toList();
  }

  private Map<String, String> hashes() throws IOException {
    return load().values().stream()
        .collect(Collectors.toMap(LoadedPolicy::name, LoadedPolicy::hash));
  }

  @Test
  void hiddenAndOtherFilesAreIgnored() throws IOException {
    write(".git/Old.java", "not Java");
    write("Own.java~", "not Java");
    Files.createSymbolicLink(dir.resolve(".git/loop"), dir);

    assertThat(load()).isEmpty();
  }

  @Test
  void aHashCoversTheHelpersOfItsPluginOnly() throws IOException {
    write(
        "acme/Own.java",
        "package acme; "
            + policy("public class Own", "own", "int limit() { return text.Limits.get(); }"));
    write(
        "text/Limits.java",
        "package text; public class Limits { public static int get() { return 1; } }");
    write(
        "Other.java",
        policy("public class Other", "other", "private static class Helper extends Other {}"));
    Map<String, String> before = hashes();

    write(
        "text/Limits.java",
        "package text; public class Limits { public static int get() { return 2; } }");

    assertThat(before).containsOnlyKeys("own", "other");
    assertThat(hashes())
        .containsEntry("other", before.get("other"))
        .doesNotContainEntry("own", before.get("own"));
  }

  @Test
  void aSourceCanExtendThePluginOfAJar(@TempDir Path build) throws IOException {
    Path source =
        Files.writeString(
            build.resolve("Packed.java"), policy("public class Packed", "packed", ""));
    assertThat(
            ToolProvider.getSystemJavaCompiler()
                .run(
                    null,
                    null,
                    null,
                    "-proc:none",
                    "-cp",
                    System.getProperty("java.class.path"),
                    source.toString()))
        .isZero();
    try (JarOutputStream jar =
        new JarOutputStream(Files.newOutputStream(write("packed.jar", "")))) {
      jar.putNextEntry(new JarEntry("Packed.class"));
      jar.write(Files.readAllBytes(build.resolve("Packed.class")));
      jar.putNextEntry(new JarEntry("META-INF/services/" + AuthorizationPolicy.class.getName()));
      jar.write("# comment\nPacked\n".getBytes(UTF_8));
    }
    write(
        "Own.java", "public class Own extends Packed { public String name() { return \"own\"; } }");

    assertThat(load().values())
        .extracting(LoadedPolicy::source)
        .containsExactlyInAnyOrder("packed.jar", "Own.java");
    Map<String, String> before = hashes();
    try (FileSystem jar = FileSystems.newFileSystem(dir.resolve("packed.jar"))) {
      Files.writeString(jar.getPath("README"), "changed");
    }
    assertThat(hashes()).doesNotContainEntry("packed", before.get("packed"));
  }

  @Test
  void compileErrorsHaveFileAndLine() throws IOException {
    write("Own.java", policy("public class Own", "own", "int x = missing;\nint y = \"\";"));

    assertThat(problems())
        .satisfiesExactly(
            first -> assertThat(first).startsWith("Own.java:5: cannot find symbol"),
            second -> assertThat(second).startsWith("Own.java:6: incompatible types"));
  }

  @Test
  void allMistakesInClassesHaveFileAndLine() throws IOException {
    write("A.java", policy("public class A", "same", ""));
    write("B.java", policy("public class B", "same", ""));
    write("C.java", policy("class C", "hidden", ""));
    write("D.java", policy("public class D", "a b", ""));
    write(
        "E.java",
        policy("public class E", "throws", "static int x = 1 / Integer.parseInt(\"0\");"));

    assertThat(problems())
        .containsExactly(
            "B.java:3: the authorization policy 'same' is already defined in A.java:3; rename one of them",
            "C.java:3: C must be a public class with a public constructor without parameters",
            "D.java:3: name() returns 'a b', but a name has 1 to 64 letters, digits, dots, dashes and underscores",
            "E.java:3: E failed to start at E.java:5: java.lang.ArithmeticException: / by zero");
  }

  @Test
  void aSourceIsNamedWithinARelativeDirectory() throws IOException {
    write("Own.java", policy("public class Own", "own", ""));
    PluginDirectory relative =
        PluginDirectory.scan(
            Path.of("").toAbsolutePath().relativize(dir), PluginDirectory.processUid());

    assertThat(PluginLoader.load(List.of(relative), List.of(), ConfigFactory.empty()))
        .extracting(LoadedPolicy::source)
        .contains("Own.java");
  }

  @Test
  void aLoopOfLinksIsNamed() throws IOException {
    Files.createSymbolicLink(dir.resolve("loop"), dir);

    assertThat(problems())
        .containsExactly("loop links to a directory that contains it; remove the link");
  }

  @Test
  void aDanglingLinkToAPluginIsNamed() throws IOException {
    Files.createSymbolicLink(dir.resolve("README"), dir.resolve("missing"));
    Files.createSymbolicLink(dir.resolve("own.jar"), dir.resolve("missing"));

    assertThat(problems())
        .containsExactly("own.jar links to a missing file; restore the file, or remove the link");
  }

  @Test
  void aDamagedJarIsNamed() throws IOException {
    write("own.jar", "not a jar");

    assertThat(problems()).singleElement().asString().startsWith("own.jar is not a readable jar");
  }

  @Test
  void filesThatOthersCanChangeAreRefused() throws IOException {
    chmod(write("sub/Own.java", "not compiled"), "rw-rw-r--");
    chmod(dir.resolve("sub"), "rwxr-xrwx");

    assertThat(problems())
        .containsExactly(
            "sub is writable by other users; run chmod go-w sub",
            "sub/Own.java is writable by other users; run chmod go-w sub/Own.java");
  }

  @Test
  void aDirectoryThatAnyoneCanReplaceIsRefused() throws IOException {
    write("sub/Own.java", "not compiled");
    chmod(dir, "rwxrwxrwx");

    assertThatThrownBy(() -> PluginDirectory.scan(dir.resolve("sub"), PluginDirectory.processUid()))
        .hasMessageContaining(dir + " is writable by all users");
  }

  @Test
  void startupCodeThatHangsFailsTheStart() {
    assertThatThrownBy(
            () ->
                PluginInitializer.call(
                    "Own.java:3",
                    getClass(),
                    new CompletableFuture<>()::get,
                    Duration.ofMillis(10)))
        .hasMessageContaining("Own.java:3")
        .hasMessageContaining("did not start");
  }
}
