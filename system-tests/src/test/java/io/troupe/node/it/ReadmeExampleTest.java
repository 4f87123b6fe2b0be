package io.troupe.node.it;

import static io.troupe.node.it.DownstreamMavenProjects.OLD_VERSION;
import static io.troupe.node.it.DownstreamMavenProjects.VERSION;
import static io.troupe.node.it.DownstreamMavenProjects.block;
import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.testkit.LongTest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs the manual's example programs verbatim, each in its own Maven project with the single
 * dependency that its page names. Needs the modules' jars, which {@code mvn verify} builds before
 * this test.
 */
@LongTest
final class ReadmeExampleTest {
  private static final String CLIENT = "README.md";
  private static final String ENGINE = "lsm-journal/README.md";
  private static final String PLUGINS = "docs/persistence-plugin.md";
  private static final String OPENS = "--add-opens=java.base/jdk.internal.misc=ALL-UNNAMED";
  private static final String NATIVE = "--enable-native-access=ALL-UNNAMED";

  @TempDir static Path projectsDir;
  private static DownstreamMavenProjects projects;

  @TempDir Path dir;

  @BeforeAll
  static void build() throws IOException {
    projects = new DownstreamMavenProjects(projectsDir);
    projects.add("client", block(CLIENT, "xml"), Map.of("java/Hello.java", block(CLIENT, "java")));
    projects.add(
        "engine",
        block(ENGINE, "xml"),
        Map.of("java/Sample.java", withMain(block(ENGINE, "java"))));
    projects.add(
        "plugins",
        block(PLUGINS, "xml"),
        Map.of(
            "java/Greeter.java",
            block(PLUGINS, "java"),
            "java/Main.java",
            """
            void main() throws Exception {
              Greeter.run(com.typesafe.config.ConfigFactory.load()).forEach(IO::println);
            }
            """,
            "resources/application.conf",
            block(PLUGINS, "hocon").replace("/var/lib/app/journal", projectsDir + "/journal")));
    projects.add(
        "old",
        block(CLIENT, "xml").replace(VERSION, OLD_VERSION),
        Map.of("java/Hello.java", block(CLIENT, "java")));
    projects.build();
  }

  private static String withMain(String lines) {
    return """
    import static java.nio.charset.StandardCharsets.UTF_8;

    import io.troupe.lsm.*;
    import java.nio.file.Path;

    public class Sample {
      public static void main(String[] args) throws Exception {
        %s
      }
    }
    """
        .formatted(lines);
  }

  @Test
  void aClientTalksToANode() throws Exception {
    assertThat(projects.jars("client")).noneMatch(j -> j.contains("lmdb") || j.contains("jffi"));
    assertThat(projects.java("client", "Hello"))
        .contains("Troupe needs the JVM option " + OPENS)
        .doesNotContain("Hello, Troupe!");
    String keys = TroupeProcess.localNodes(dir);
    List<String> node =
        List.of(
            "node",
            "--roles",
            "dir,mrc,osd",
            "--data",
            dir.resolve("data").toString(),
            "--port",
            "2551",
            keys);
    try (TroupeProcess troupe = TroupeProcess.start("is running", node)) {
      TroupeProcess.start("volume home", List.of("mkvol", "home", keys)).close();
      TroupeProcess.start("volume safe", List.of("mkvol", "safe", "--durability", "always", keys))
          .close();
      assertThat(TroupeProcess.start("{", List.of("lsvol", "--json", keys)).readyLine())
          .contains("\"durability\":\"always\"", "\"durability\":\"interval\"");

      assertThat(projects.java("client", "Hello", OPENS, keys).lines()).contains("Hello, Troupe!");

      troupe.terminate();
    }
  }

  @Test
  void theEngineNeedsNoActors() throws Exception {
    assertThat(projects.jars("engine")).noneMatch(j -> j.contains("pekko") || j.contains("scala"));

    assertThat(projects.java("engine", "Sample", NATIVE).lines()).contains("anna is admin");
  }

  @Test
  void pekkoApplicationPersistsEventsWithThePlugins() throws Exception {
    assertThat(projects.java("plugins", "Main", NATIVE).lines())
        .contains("greeter|anna: hello from anna", "greeter|bert: hello from bert");
  }

  @Test
  void aPomWithTheOldVersionGetsThisRelease() throws IOException {
    assertThat(projects.jars("old"))
        .contains("troupe-client-gateway-" + VERSION + ".jar")
        .isEqualTo(projects.jars("client"));
  }

  @Test
  void theChangelogStartsWithThisRelease() throws IOException {
    assertThat(Files.readAllLines(DownstreamMavenProjects.ROOT.resolve("CHANGELOG.md")))
        .filteredOn(line -> line.startsWith("## "))
        .first()
        .asString()
        .startsWith("## " + VERSION);
  }
}
