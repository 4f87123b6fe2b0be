package io.troupe.node.it;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Builds Maven projects that use Troupe's artifacts, with only the dependency and the program shown
 * on a page of the manual. They start with an empty local repository, and find this build's
 * artifacts in the layout of {@code mvn deploy}.
 */
final class DownstreamMavenProjects {
  /** The checkout. */
  static final Path ROOT = Path.of("..").toAbsolutePath().normalize();

  private static final Pattern MODULE = Pattern.compile("<module>([^<]+)</module>");
  private static final Pattern ARTIFACT =
      Pattern.compile("</parent>\\s*<artifactId>([^<]+)</artifactId>");
  static final String VERSION = System.getProperty("troupe.test.version", "");

  /** The Maven version of the releases up to 0.3. */
  static final String OLD_VERSION = "0.1.0-SNAPSHOT";

  private static final int MINUTES = 5;

  private final Path dir;
  private final Path repository;
  private final List<String> names = new ArrayList<>();

  /**
   * Deploys this build's artifacts to a temporary repository.
   *
   * @param dir an empty directory for all of the projects' files
   * @throws org.opentest4j.TestAbortedException if no jars were built
   */
  DownstreamMavenProjects(Path dir) throws IOException {
    this.dir = dir;
    this.repository = Files.createDirectory(dir.resolve("repository"));
    deploy(ROOT.resolve("pom.xml"), "troupe");
    for (Path pom : modules()) {
      Matcher artifact = ARTIFACT.matcher(Files.readString(pom));
      assertThat(artifact.find()).as("the artefact of %s", pom).isTrue();
      deploy(pom, artifact.group(1));
    }
    Path client = repository.resolve("io/troupe/troupe-client-gateway/" + VERSION);
    assumeTrue(
        Files.exists(client.resolve("troupe-client-gateway-" + VERSION + ".jar")),
        "no jars of the modules: run mvn verify");
  }

  private static List<Path> modules() throws IOException {
    return MODULE
        .matcher(Files.readString(ROOT.resolve("pom.xml")))
        .results()
        .map(module -> ROOT.resolve(module.group(1)).resolve("pom.xml"))
        .toList();
  }

  private void deploy(Path pom, String artifact) throws IOException {
    Path to = Files.createDirectories(repository.resolve("io/troupe/" + artifact + "/" + VERSION));
    String name = artifact + "-" + VERSION;
    Files.copy(pom, to.resolve(name + ".pom"));
    Path jar = pom.resolveSibling("target/" + name + ".jar");
    if (Files.exists(jar)) {
      Files.copy(jar, to.resolve(name + ".jar"));
    }
    Path relocation = pom.resolveSibling("target/relocation.pom");
    if (Files.exists(relocation)) {
      Path old = Files.createDirectory(to.resolveSibling(OLD_VERSION));
      Files.copy(relocation, old.resolve(artifact + "-" + OLD_VERSION + ".pom"));
    }
  }

  /** Returns a page's first fenced code block in the given language. */
  static String block(String page, String language) throws IOException {
    String text = Files.readString(ROOT.resolve(page));
    Matcher block = Pattern.compile("```" + language + "\\n(.*?)```", Pattern.DOTALL).matcher(text);
    assertThat(block.find()).as("%s in %s", language, page).isTrue();
    return block.group(1);
  }

  /**
   * Adds a project with a single dependency, given as XML.
   *
   * @param files the contents of {@code src/main}, by path
   */
  void add(String name, String dependency, Map<String, String> files) throws IOException {
    Path project = Files.createDirectory(dir.resolve(name));
    for (Map.Entry<String, String> file : files.entrySet()) {
      Path path = project.resolve("src/main").resolve(file.getKey());
      Files.createDirectories(path.resolveSibling(""));
      Files.writeString(path, file.getValue());
    }
    Files.writeString(project.resolve("pom.xml"), pom(name, dependency));
    names.add(name);
  }

  private static String pom(String name, String dependency) {
    return """
    <project>
      <modelVersion>4.0.0</modelVersion>
      <groupId>org.example</groupId>
      <artifactId>%s</artifactId>
      <version>1</version>
      <properties>
        <maven.compiler.release>25</maven.compiler.release>
        <project.build.sourceEncoding>UTF-8</project.build.sourceEncoding>
      </properties>
      <dependencies>
        %s
      </dependencies>
      <build>
        <plugins>
          <plugin>
            <artifactId>maven-resources-plugin</artifactId>
            <version>3.3.1</version>
          </plugin>
          <plugin>
            <artifactId>maven-compiler-plugin</artifactId>
            <version>3.14.1</version>
          </plugin>
        </plugins>
      </build>
    </project>
    """
        .formatted(name, dependency);
  }

  /** Compiles all projects and records their class paths. */
  void build() throws IOException {
    Path all = dir.resolve("pom.xml");
    Files.writeString(
        all,
        """
        <project>
          <modelVersion>4.0.0</modelVersion>
          <groupId>org.example</groupId>
          <artifactId>all</artifactId>
          <version>1</version>
          <packaging>pom</packaging>
          <modules>%s</modules>
        </project>
        """
            .formatted(
                String.join("", names.stream().map("<module>%s</module>"::formatted).toList())));
    Path settings = Files.writeString(dir.resolve("settings.xml"), settings());
    String output =
        run(
            List.of(
                "mvn",
                "-B",
                "-q",
                "-f",
                all.toString(),
                "-s",
                settings.toString(),
                "-Dmaven.repo.local=" + dir.resolve("local"),
                "compile",
                "org.apache.maven.plugins:maven-dependency-plugin:3.11.0:build-classpath",
                "-Dmdep.outputFile=target/class-path.txt"));
    for (String name : names) {
      assertThat(classPathFile(name)).as(output).exists();
    }
  }

  /**
   * Returns settings that take third-party artifacts from this build's local repository, and
   * download the rest. This build's artifacts take precedence over installed ones.
   */
  private String settings() {
    String local =
        System.getProperty(
            "maven.repo.local",
            Path.of(System.getProperty("user.home"), ".m2/repository").toString());
    String here =
        "<id>here</id><url>%s</url><snapshots><enabled>false</enabled></snapshots>"
            .formatted(Path.of(local).toUri());
    return """
    <settings>
      <profiles>
        <profile>
          <id>here</id>
          <repositories>
            <repository><id>troupe</id><url>%2$s</url></repository>
            <repository>%1$s</repository>
          </repositories>
          <pluginRepositories><pluginRepository>%1$s</pluginRepository></pluginRepositories>
        </profile>
      </profiles>
      <activeProfiles><activeProfile>here</activeProfile></activeProfiles>
    </settings>
    """
        .formatted(here, repository.toUri());
  }

  private Path classPathFile(String name) {
    return dir.resolve(name).resolve("target/class-path.txt");
  }

  /** Returns the names of the jars that a project's single dependency pulls in. */
  List<String> jars(String name) throws IOException {
    return Arrays.stream(
            Files.readString(classPathFile(name)).strip().split(File.pathSeparator, -1))
        .map(jar -> Path.of(jar).getFileName().toString())
        .toList();
  }

  /** Runs the program of a project, and returns what it printed. */
  String java(String name, String mainClass, String... options) throws IOException {
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home"), "bin/java").toString());
    command.addAll(Arrays.asList(options));
    String libraries = Files.readString(classPathFile(name)).strip();
    Path classes = dir.resolve(name).resolve("target/classes");
    command.addAll(List.of("-cp", classes + File.pathSeparator + libraries, mainClass));
    return run(command);
  }

  private String run(List<String> command) throws IOException {
    Path out = Files.createTempFile(dir, "out", ".txt");
    ProcessBuilder builder = new ProcessBuilder(command).directory(dir.toFile());
    builder.environment().put("JAVA_HOME", System.getProperty("java.home"));
    Process p = builder.redirectErrorStream(true).redirectOutput(out.toFile()).start();
    boolean ended;
    try {
      ended = p.waitFor(MINUTES, TimeUnit.MINUTES);
    } catch (InterruptedException e) {
      throw new AssertionError(e);
    } finally {
      p.destroyForcibly();
    }
    String output = Files.readString(out);
    assertThat(ended).as("%s\n%s", command, output).isTrue();
    return output;
  }
}
