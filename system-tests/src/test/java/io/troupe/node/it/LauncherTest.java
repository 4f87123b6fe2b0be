package io.troupe.node.it;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the arguments that {@code bin/troupe} passes to the JVM, using a stub that prints them. */
final class LauncherTest {
  private static final String CACHE = "lib/troupe-node-1-all-jdk-25.0.9+1.aot";
  private static final String BUILT_JAR = "node/target/troupe-node-1-all.jar";

  @TempDir Path dir;

  @BeforeEach
  void install() throws IOException {
    Path launcher = Path.of("..", "bin", "troupe").toAbsolutePath();
    Files.createDirectory(dir.resolve("bin"));
    Files.copy(launcher, dir.resolve("bin/troupe"));
    ShellRunner.run(
        dir,
        """
        mkdir -p jdk/bin lib tools
        printf 'JAVA_VERSION="25.0.9"\\nJAVA_RUNTIME_VERSION="25.0.9+1"\\n' >jdk/release
        printf '#!/bin/sh\\nprintf "%%s\\\\n" "$@"\\n' >jdk/bin/java
        cat >tools/mvn <<'END'
        #!/bin/sh
        classifier=$(echo "$*" | sed -n 's/.*-Dtroupe.jar.classifier=\\([a-z]*\\).*/\\1/p')
        mkdir -p node/target && echo new >"node/target/troupe-node-1-${classifier:-all}.jar"
        END
        chmod +x bin/troupe jdk/bin/java tools/mvn
        touch pom.xml
        touch -d '2026-01-02' lib/troupe-node-1-all.jar
        """);
  }

  private String start(String environment) {
    return ShellRunner.run(
        dir,
        "PATH=\"$PWD/tools:$PATH\" TROUPE_JAVA_HOME=\"$PWD/jdk\" TROUPE_CACHE= "
            + environment
            + " bin/troupe status");
  }

  /** A trainer that reports its priority, and then waits until the test writes to a FIFO. */
  private void installTrainer() {
    ShellRunner.run(
        dir,
        """
        rm lib/*.jar
        mkfifo release
        printf '#!/bin/sh\\nnice >>trainings\\ntimeout 60 cat release\\n' >bin/train
        chmod +x bin/train
        """);
  }

  @Test
  void startsWithTheCacheOfThisBuild() {
    ShellRunner.run(dir, "touch -d '2026-01-03' " + CACHE);

    assertThat(start("")).contains("-XX:AOTCache=", CACHE, "\nstatus\n");
    assertThat(start("TROUPE_CACHE=no")).doesNotContain("AOTCache").contains("\nstatus\n");
  }

  @Test
  void prefersTheCacheOfTheSubcommand() {
    String ofCommands = CACHE.replace(".aot", "-command.aot");
    ShellRunner.run(dir, "touch -d '2026-01-03' " + CACHE + " " + ofCommands);

    assertThat(start("")).contains(ofCommands).doesNotContain(CACHE);
  }

  @Test
  void startsWithoutACache() {
    assertThat(start("")).doesNotContain("AOTCache").contains("\nstatus\n");
  }

  @Test
  void leavesTheCacheOfAnotherBuildAlone() {
    ShellRunner.run(dir, "touch -d '2026-01-01' " + CACHE);

    assertThat(start("")).doesNotContain("AOTCache").contains("\nstatus\n");
  }

  @Test
  void leavesTheCacheOfAnotherJdkAlone() {
    ShellRunner.run(dir, "touch -d '2026-01-03' " + CACHE.replace("25.0.9", "25.0.8"));

    assertThat(start("")).doesNotContain("AOTCache").contains("\nstatus\n");
  }

  /** A build also produces source and test jars, whose names sort first. */
  @Test
  void benchmarksComeFromTheirOwnJar() throws IOException {
    Files.copy(Path.of("..", "bin", "bench").toAbsolutePath(), dir.resolve("bin/bench"));
    ShellRunner.run(
        dir,
        "mkdir -p bench/target; for k in -sources -tests ''; do"
            + " touch bench/target/troupe-bench-1$k.jar; done");

    assertThat(
            ShellRunner.run(dir, "TROUPE_JAVA_HOME=\"$PWD/jdk\" sh bin/bench faults")
                .lines()
                .toList())
        .contains("io.troupe.bench.BenchMain", "faults")
        .anyMatch(line -> line.contains("bench/target/troupe-bench-1.jar:"));
  }

  private void installUnbuiltBenchmarks() throws IOException {
    Files.copy(Path.of("..", "bin", "bench").toAbsolutePath(), dir.resolve("bin/bench"));
    ShellRunner.run(
        dir,
        """
        mkdir -p bench/target node/target
        echo ': >bench/target/troupe-bench-1.jar' >>tools/mvn
        printf '#!/bin/sh\\necho trained\\n' >bin/train
        chmod +x bin/train
        """);
  }

  @Test
  void floorsBuildTheBenchmarksOfAFreshCheckout() throws IOException {
    installUnbuiltBenchmarks();

    ShellRunner.run(
        dir,
        """
        mkdir bench/scripts
        ln -s /bin/true bench/scripts/floors.py
        PATH="$PWD/tools:$PATH" TROUPE_JAVA_HOME="$PWD/jdk" TROUPE_CACHE=no sh bin/bench floors
        """);

    assertThat(dir.resolve("bench/target/troupe-bench-1.jar")).exists();
  }

  @ParameterizedTest
  @CsvSource({"true, '', true", "true, no, false", "false, '', false"})
  void benchmarkBuildRenewsExistingCaches(boolean hasCache, String setting, boolean trains)
      throws IOException {
    installUnbuiltBenchmarks();
    if (hasCache) {
      Files.createFile(dir.resolve("node/target/troupe-node-1-all-jdk-25.0.9+1.aot"));
    }
    String bench =
        "PATH=\"$PWD/tools:$PATH\" TROUPE_JAVA_HOME=\"$PWD/jdk\" TROUPE_CACHE=%s sh bin/bench"
            .formatted(setting);

    String first = ShellRunner.run(dir, bench);

    assertThat(first.lines().filter("trained"::equals)).hasSize(trains ? 1 : 0);
    assertThat(first).contains("BenchMain");
    assertThat(ShellRunner.run(dir, bench)).doesNotContain("trained");
  }

  @Test
  void benchmarkBuildWaitsForARunningTraining() throws IOException {
    installUnbuiltBenchmarks();

    String output =
        ShellRunner.run(
            dir,
            """
            export PATH="$PWD/tools:$PATH" TROUPE_JAVA_HOME="$PWD/jdk" TROUPE_CACHE=
            mkfifo output
            exec 8<bin/train
            flock -s 8
            sh bin/bench >output 2>&1 8<&- &
            exec <output
            read -r first && echo "$first"
            touch node/target/troupe-node-1-all.aot
            exec 8<&-
            cat
            """);

    assertThat(output).containsSubsequence("waiting for bin/train", "building", "trained");
  }

  @Test
  void trainsOnceAtLowPriorityWithoutDelayingTheCommand() {
    installTrainer();

    assertThat(start("")).contains("training the JVM", "\nstatus\n");
    assertThat(start("")).doesNotContain("training the JVM").contains("\nstatus\n");

    ShellRunner.run(dir, "echo >release");
    assertThat(dir.resolve("trainings")).hasContent("19");
  }

  @Test
  void doesNotTrainIfTheCacheIsDisabled() {
    installTrainer();

    assertThat(start("TROUPE_CACHE=no")).doesNotContain("training the JVM").contains("\nstatus\n");
  }

  @Test
  void commandsThatStartTogetherShareOneBuild() {
    ShellRunner.run(dir, "rm lib/*.jar; echo 'echo \"$*\" >>builds' >>tools/mvn");

    ShellRunner.run(
        dir,
        """
        export PATH="$PWD/tools:$PATH" TROUPE_JAVA_HOME="$PWD/jdk" TROUPE_CACHE=no
        for i in 1 2 3 4; do bin/troupe status & done; wait
        """);

    assertThat(dir.resolve("builds")).content().hasLineCount(1).contains("-Pquick");
  }

  /** A checkout whose jar is newer than all its sources. */
  private void installBuiltCheckout() {
    ShellRunner.run(
        dir,
        """
        rm lib/*.jar
        mkdir -p node/target node/src/main/java node/src/test a/b/src/main bench/src/main
        touch application.conf node/pom.xml node/src/main/java/A.java a/b/src/main/B.java
        find . -exec touch -d '2020-01-01' {} +
        echo old >%1$s && touch -d '2020-01-02' %1$s
        """
            .formatted(BUILT_JAR));
  }

  @ParameterizedTest
  @CsvSource({
    "true, old",
    "touch node/src/test/ATest.java bench/src/main/C.java README.md, old",
    "touch node/src/main/java/A.java, new",
    "touch -d tomorrow node/src/main/java/A.java, new",
    "touch -d tomorrow node/src/main/java, new",
    "rm node/src/main/java/A.java, new",
    "touch a/b/src/main/B.java, new",
    "touch node/pom.xml, new",
    "touch application.conf, new"
  })
  void rebuildsOnceAfterASourceHasChanged(String change, String jar) {
    installBuiltCheckout();
    ShellRunner.run(dir, change);

    assertThat(start("")).contains("\nstatus\n");

    assertThat(dir.resolve(BUILT_JAR)).hasContent(jar);
    assertThat(start("")).doesNotContain("building");
  }

  @Test
  void rebuildsAgainIfASourceChangedDuringTheBuild() {
    installBuiltCheckout();
    // The loop waits for the next tick of the file system's clock.
    ShellRunner.run(
        dir,
        """
        touch application.conf
        echo 'until [ node/pom.xml -nt node/target/build-started ]; do touch node/pom.xml; done' >>tools/mvn
        echo 'touch node/target/*.jar' >>tools/mvn
        """);

    assertThat(start("")).contains("application.conf has changed");
    assertThat(start("")).contains("node/pom.xml has changed");
  }

  @Test
  void aRebuildLeavesTheJarOfARunningNodeIntactAndDropsItsCache() {
    installBuiltCheckout();
    ShellRunner.run(
        dir,
        "touch application.conf; ln %s in-use; touch -d tomorrow %s"
            .formatted(BUILT_JAR, CACHE.replace("lib/", "node/target/")));

    assertThat(start("")).doesNotContain("AOTCache");

    assertThat(dir.resolve(BUILT_JAR)).hasContent("new");
    assertThat(dir.resolve("in-use")).hasContent("old");
  }

  @ParameterizedTest
  @ValueSource(strings = {"TROUPE_INHERITED=3,4", "TROUPE_STANDBY=x", "TROUPE_BUILD=no"})
  void aTakeoverNeitherBuildsNorWaitsForABuild(String variable) {
    installBuiltCheckout();
    ShellRunner.run(dir, "touch application.conf");

    assertThat(start(variable + " flock -o pom.xml")).contains("\nstatus\n");

    assertThat(dir.resolve(BUILT_JAR)).hasContent("old");
  }

  @Test
  void aFailedRebuildKeepsThePreviousJarButDoesNotRunIt() {
    installBuiltCheckout();
    ShellRunner.run(dir, "touch application.conf; echo 'exit 1' >>tools/mvn");

    assertThatThrownBy(() -> start(""))
        .hasMessageContainingAll("the build failed", "TROUPE_BUILD=no")
        .hasMessageNotContaining("\nstatus\n");
    assertThat(dir.resolve(BUILT_JAR)).hasContent("old");
  }

  @Test
  void benchmarksAreRebuiltAfterTheirSourcesHaveChanged() throws IOException {
    installUnbuiltBenchmarks();
    installBuiltCheckout();
    ShellRunner.run(dir, "touch -d 2020-01-02 bench/target/troupe-bench-1.jar");
    String bench = "PATH=\"$PWD/tools:$PATH\" TROUPE_JAVA_HOME=\"$PWD/jdk\" sh bin/bench";

    assertThat(ShellRunner.run(dir, bench)).doesNotContain("building");
    ShellRunner.run(dir, "touch bench/src/main/C.java");
    assertThat(ShellRunner.run(dir, bench)).contains("building", "BenchMain");
    assertThat(ShellRunner.run(dir, bench)).doesNotContain("building");
  }

  /** Installs the real trainer, and a JVM whose {@code up} runs the given commands. */
  private void installRealTrainer(String up) throws IOException {
    Files.copy(Path.of("..", "bin", "train").toAbsolutePath(), dir.resolve("bin/train"));
    Files.writeString(
        dir.resolve("jdk/bin/java"), "#!/bin/sh\ncase $* in *' up '*) %s ;; esac\n".formatted(up));
    ShellRunner.run(dir, "rm lib/*.jar; chmod +x bin/train; mkdir tmp; mkfifo started");
  }

  @Test
  void aKilledTrainingIsCleanedUpAndRepeated() throws IOException {
    installRealTrainer("echo $PPID $$ >started; exec sleep 100");

    String output =
        ShellRunner.run(
            dir,
            """
            set -e
            export PATH="$PWD/tools:$PATH" TROUPE_JAVA_HOME="$PWD/jdk" TMPDIR="$PWD/tmp" TROUPE_CACHE=
            bin/troupe status 2>/dev/null
            read -r trainer node <started
            first=$(echo tmp/*)
            kill -9 $trainer
            flock bin/train true
            TROUPE_CACHE=no bin/troupe status
            echo resuming
            bin/troupe status
            read -r trainer ignored <started
            grep -qs sleep /proc/$node/cmdline || echo "the first node has ended"
            [ -e $first ] || echo "the first directory is gone"
            kill $trainer
            flock bin/train true
            rmdir tmp
            """);

    assertThat(output)
        .startsWith("resuming")
        .contains("training the JVM", "the first node has ended", "the first directory is gone");
  }

  @Test
  void aTrainingThatFailsIsGivenUpAfterThreeAttempts() throws IOException {
    installRealTrainer("exit 1");

    String output =
        ShellRunner.run(
            dir,
            """
            export PATH="$PWD/tools:$PATH" TROUPE_JAVA_HOME="$PWD/jdk" TMPDIR="$PWD/tmp" TROUPE_CACHE=
            for i in 1 2 3 4 5; do bin/troupe status; flock bin/train true; done
            """);

    assertThat(output.lines().filter(line -> line.contains("training the JVM"))).hasSize(3);
    assertThat(dir.resolve("tmp")).isEmptyDirectory();
  }

  @Test
  void reportsAFailedBuild() {
    ShellRunner.run(dir, "rm lib/*.jar; printf '#!/bin/sh\\necho no compiler; exit 1' >tools/mvn");

    ShellRunner.Outcome outcome =
        ShellRunner.attempt(
            dir, "PATH=\"$PWD/tools:$PATH\" TROUPE_JAVA_HOME=\"$PWD/jdk\" bin/troupe status");

    assertThat(outcome.status()).isOne();
    assertThat(outcome.output()).endsWith("the build failed:\nno compiler\n");
  }

  @Test
  void givesTheJvmAUtf8LocaleIfTheCallerHasNone() {
    ShellRunner.run(dir, "echo 'locale charmap' >>jdk/bin/java");

    assertThat(start("LC_ALL= LC_CTYPE= LANG=")).endsWith("\nUTF-8\n");
    assertThat(start("LC_ALL=C")).endsWith("\nUTF-8\n");
    assertThat(start("LC_ALL= LC_CTYPE= LANG=xx_XX.UTF-8")).endsWith("\nUTF-8\n");
  }

  @Test
  void runsTheNewestJarIfMavenLeftOneOfAnEarlierVersion() {
    installBuiltCheckout();
    ShellRunner.run(dir, "touch -d 2019-01-01 node/target/troupe-node-0-all.jar");

    assertThat(start("")).contains(BUILT_JAR).doesNotContain("building");
  }

  @Test
  void aBuildRemovesTheJarOfAnEarlierVersion() {
    installBuiltCheckout();
    ShellRunner.run(dir, "mv " + BUILT_JAR + " node/target/troupe-node-0-all.jar; touch pom.xml");

    assertThat(start("")).contains(BUILT_JAR);

    assertThat(dir.resolve("node/target/troupe-node-0-all.jar")).doesNotExist();
  }

  /** A machine with a cgroup of version 2, whose limit is set on an ancestor. */
  private String machine(int gib, int cores, String limit, int nodes) {
    ShellRunner.run(
        dir,
        """
    mkdir -p proc/self sys/fs/cgroup/a/b nodes
    echo 'MemTotal: %d kB' >proc/meminfo
    echo 0::/a/b >proc/self/cgroup
    echo max >sys/fs/cgroup/a/b/memory.max
    echo %s >sys/fs/cgroup/a/memory.max
    printf '#!/bin/sh\\necho %d\\n' >tools/nproc
    chmod +x tools/nproc
    for n in example $(seq %d); do touch nodes/$n.node; done
    """
            .formatted(gib << 20, limit, cores, nodes));
    return "env -u TROUPE_HEAP -u TROUPE_JAVA_OPTS -u JAVA_TOOL_OPTIONS -u JDK_JAVA_OPTIONS PATH=\"$PWD/tools:$PATH\" TROUPE_JAVA_HOME=\"$PWD/jdk\" TROUPE_SYSROOT=. TROUPE_NODE_DIR=nodes ";
  }

  @ParameterizedTest
  @CsvSource({
    "24, 2, max, 0, bin/troupe node, -XX:+UseSerialGC -Xmx1024m",
    "256, 64, max, 1, bin/troupe node, -XX:+UseG1GC -Dio.troupe.scale-mib=28672 -Xmx28672m",
    "256, 64, max, 0, bin/troupe status, -XX:+UseSerialGC -Xmx1024m",
    "256, 64, max, 12, bin/troupe node --roles osd, -XX:ActiveProcessorCount=10 -Xmx1920m",
    "16, 4, max, 12, bin/troupe node --roles osd, -Xmx383m -XX:MaxDirectMemorySize=383m",
    "256, 64, max, 1, bin/troupe node --roles=OSD, -Xmx1920m",
    "256, 64, max, 1, bin/troupe node --roles mrc --roles osd, -Xmx28672m",
    "256, 64, 1073741824, 0, bin/troupe mount, -XX:+UseSerialGC -Dio.troupe.scale-mib=256",
    "256, 64, max, 0, TROUPE_HEAP=512m bin/troupe node, -XX:+UseSerialGC -Xmx512m",
    "24, 2, max, 0, bin/troupe mount, -XX:MaxDirectMemorySize=1024m -Xms96m",
    "24, 2, max, 0, TROUPE_HEAP=64m bin/troupe mount, =1024m -XX:+ExitOnOutOfMemoryError",
    "24, 2, max, 0, TROUPE_MEMORY=4g bin/troupe node, -Xmx1920m"
  })
  void sizesTheJvmForItsShareOfTheMachine(
      int gib, int cores, String limit, int nodes, String command, String options) {
    assertThat(ShellRunner.run(dir, machine(gib, cores, limit, nodes) + command).replace('\n', ' '))
        .contains(options);
  }

  @Test
  void refusesAnInvalidMemorySize() {
    for (String size : List.of("4", "1.5g", "100m", "g", "08g")) {
      assertThat(
              ShellRunner.run(
                  dir,
                  machine(24, 2, "max", 0)
                      + "TROUPE_MEMORY="
                      + size
                      + " bin/troupe node 2>&1 || :"))
          .contains("TROUPE_MEMORY must be");
    }
  }
}
