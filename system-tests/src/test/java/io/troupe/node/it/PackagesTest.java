package io.troupe.node.it;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.fuse.takeover.MountProcessId;
import io.troupe.testkit.FreePortFinder;
import io.troupe.testkit.LongTest;
import io.troupe.testkit.RequiresTestPrerequisite;
import io.troupe.testkit.TestConditionPoller;
import io.troupe.testkit.TestPrerequisite;
import io.troupe.testkit.TestSizeSelector;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Builds the packages from the packaged jar, installs them under a temporary root, and uses them.
 * With {@code -Pfull} they bundle a Java runtime, which takes half a minute to build, and no other
 * runtime is available to them.
 */
@RequiresMount
@RequiresTestPrerequisite(TestPrerequisite.DPKG)
@LongTest
final class PackagesTest {
  /** The jar from an earlier {@code mvn package}. The test is skipped if it is not given. */
  private static final String JAR = System.getProperty("troupe.test.jar", "");

  private static final String JDK = "TROUPE_JAVA_HOME=" + System.getProperty("java.home");

  /** Linking and compressing a runtime shares the processors with the clusters of other tests. */
  private static final long PACKAGING_SECONDS = 600;

  @TempDir Path dir;
  private Path mount = Path.of("");

  @BeforeEach
  void makePackages() throws IOException {
    Assumptions.assumeFalse(JAR.isEmpty(), "no -Dtroupe.test.jar");
    mount = Files.createDirectory(dir.resolve("mount"));
    ShellRunner.run(
        Path.of("../node"),
        "%s TROUPE_CACHE=no %s src/dist/package '%s' '%s'"
            .formatted(
                JDK,
                TestSizeSelector.isFull() ? "" : "TROUPE_RUNTIME=no",
                JAR,
                dir.resolve("packages")),
        PACKAGING_SECONDS);
  }

  /** Returns the command prefix that sets the environment of a package user. */
  private String environment() {
    return "env -i PATH=/usr/sbin:/usr/bin:/sbin:/bin XDG_CONFIG_HOME=%s %s"
        .formatted(dir.resolve("config"), TestSizeSelector.isFull() ? "" : JDK + " ");
  }

  @AfterEach
  void detach() {
    TroupeProcess.detach(mount);
  }

  @Test
  void installsRunsMountsAndUninstalls() throws Exception {
    ShellRunner.run(dir, "mkdir opt && tar -C opt -xzf packages/troupe-*-linux-*.tar.gz");
    assertThat(ShellRunner.run(dir, environment() + "opt/troupe-*/bin/troupe --version"))
        .startsWith("troupe ")
        .doesNotContain("not packaged");
    assertThat(
            ShellRunner.run(
                dir,
                "chmod -R go-w opt && "
                    + environment()
                    + "opt/troupe-*/bin/troupe plugins check opt/troupe-*/examples/plugins"))
        .contains("no-delete", "token-login");
    checkManualAndNotices();

    install();
    Path root = dir.resolve("root");
    checkUnits(root);
    int port = FreePortFinder.find();
    try (TroupeProcess node =
        TroupeProcess.start(
            "is running",
            environment()
                + root.resolve("usr/bin/troupe")
                + " node --roles dir,mrc,osd --data "
                + dir.resolve("data")
                + " --port "
                + port)) {
      String source = "127.0.0.1:" + port + "/home";
      String at = " --node 127.0.0.1:" + port;
      ShellRunner.run(root, environment() + "usr/bin/troupe mkvol home" + at);

      assertThat(
              ShellRunner.attempt(
                  root, environment() + "sbin/mount.troupe " + source + "s " + mount))
          .isEqualTo(new ShellRunner.Outcome(32, "mount.troupe: no volume homes\n"));
      ShellRunner.run(
          root,
          environment() + "sbin/mount.troupe " + source + " " + mount + " -o rw,noexec,_netdev");
      Files.writeString(mount.resolve("a"), "kept");
      assertThat(ShellRunner.run(dir, "findmnt -no SOURCE,OPTIONS " + mount))
          .startsWith(source + " rw,")
          .contains("noexec");
      ShellRunner.run(dir, "umount " + mount);
      awaitMountProcessExit(source);

      ShellRunner.run(root, environment() + "sbin/mount.troupe " + source + " " + mount + " -o ro");
      assertThat(ShellRunner.run(dir, "cat mount/a")).isEqualTo("kept");
      assertThat(ShellRunner.attempt(dir, "touch mount/a").output())
          .contains("Read-only file system");
      ShellRunner.run(dir, "umount " + mount);
      awaitMountProcessExit(source);

      mountsInASessionOfItsOwn(root, at);

      node.terminate();
    }
    remove();
  }

  private void checkManualAndNotices() throws IOException {
    assertThat(ShellRunner.run(dir, "ls opt/troupe-*/docs")).contains("keys.md");
    assertThat(ShellRunner.run(dir, "dpkg-deb --contents packages/troupe_*.deb"))
        .contains("doc/troupe/docs/keys.md", "man1/troupe.1.gz", "prometheus/alerts.yml");
    assertThat(ShellRunner.run(dir, "cat opt/troupe-*/THIRD-PARTY-NOTICES"))
        .contains("Apache Pekko", "Objenesis", "Prometheus", "Bouncy Castle", "QOS.ch");

    List<String> listed =
        Pattern.compile("`([a-z0-9.]+)`")
            .matcher(ShellRunner.run(dir, "cat opt/troupe-*/THIRD-PARTY.md"))
            .results()
            .map(match -> match.group(1).replace('.', '/') + "/")
            .toList();
    try (ZipFile jar = new ZipFile(JAR)) {
      List<String> unlisted =
          jar.stream()
              .map(ZipEntry::getName)
              .filter(name -> name.endsWith(".class") && !name.matches("(io/troupe|META-INF)/.*"))
              .filter(name -> listed.stream().noneMatch(name::startsWith))
              .toList();
      assertThat(unlisted).as("classes of libraries that THIRD-PARTY.md lacks").isEmpty();
    }
  }

  private void mountsInASessionOfItsOwn(Path root, String at) {
    // The pipe stays open for as long as any process keeps the caller's output.
    String command = "usr/bin/troupe mount --background home " + mount + at + " 2>&1 | cat";
    String output = ShellRunner.run(root, environment() + command).strip();

    assertThat(output).contains("Volume home is mounted on ", "Stop with: kill ");
    assertThat(ShellRunner.run(dir, "cat mount/a")).isEqualTo("kept");
    String pid = output.substring(output.lastIndexOf(' ') + 1);
    ProcessHandle server = ProcessHandle.of(Long.parseLong(pid)).orElseThrow();
    assertThat(session(server)).isEqualTo(pid);
    assertThat(server.children().map(this::session).toList()).containsOnly(pid);
    assertThat(ShellRunner.run(dir, "cat /proc/" + pid + "/cmdline"))
        .doesNotContain("--background");

    ProcessHandle last = remount(root).orElse(server);
    assertThat(session(last)).isEqualTo(pid);
    assertThat(ShellRunner.run(dir, "cat mount/a")).isEqualTo("kept");

    ShellRunner.run(dir, "umount " + mount);
    TestConditionPoller.holds(
        "the mount process exits", Duration.ofSeconds(30), () -> last.info().command().isEmpty());
  }

  /** Returns the process that has taken over, or nothing before Linux 6.9. */
  private Optional<ProcessHandle> remount(Path root) {
    if (ShellRunner.attempt(mount, "getfattr -n user." + MountProcessId.ATTRIBUTE + " .").status()
        != 0) {
      return Optional.empty();
    }
    String output = ShellRunner.run(root, environment() + "usr/bin/troupe remount " + mount);
    String pid = output.replaceFirst("(?s).*Process (\\d+) serves .*", "$1");
    return ProcessHandle.of(Long.parseLong(pid));
  }

  private String session(ProcessHandle process) {
    return ShellRunner.run(dir, "cut -d' ' -f6 /proc/" + process.pid() + "/stat").strip();
  }

  private static void awaitMountProcessExit(String source) {
    TestConditionPoller.holds(
        "the process of the mount ends",
        Duration.ofSeconds(30),
        () ->
            ProcessHandle.allProcesses()
                .flatMap(p -> p.info().arguments().stream())
                .noneMatch(a -> List.of(a).contains("-Dtroupe.fuse.source=\"" + source + "\"")));
  }

  /** Installs the package into an empty root, including its maintainer scripts. */
  private void install() {
    ShellRunner.run(
        dir,
        """
        mkdir -p root/etc root/usr/bin root/usr/sbin root/var/lib/dpkg/info root/var/lib/dpkg/updates
        ln -s usr/bin usr/sbin root
        touch root/var/lib/dpkg/status root/var/lib/dpkg/available
        touch root/etc/passwd root/etc/group root/etc/shadow root/etc/gshadow
        """);
    ShellRunner.run(dir, dpkg("--install packages/troupe_*.deb"));
    assertThat(ShellRunner.run(dir, "cat root/etc/passwd"))
        .contains("troupe:", ":/var/lib/troupe:/usr/sbin/nologin");

    ShellRunner.run(dir, "echo '# ours' >>root/etc/troupe/troupe.conf");
    assertThat(ShellRunner.run(dir, dpkg("--install packages/troupe_*.deb")))
        .contains("until each is restarted")
        .doesNotContain("already exists");
    assertThat(ShellRunner.run(dir, "tail -n 1 root/etc/troupe/troupe.conf")).isEqualTo("# ours\n");
  }

  private void remove() throws IOException {
    Path kept = Files.createFile(dir.resolve("root/var/lib/troupe/content"));
    ShellRunner.run(
        dir,
        """
        wanted=root/etc/systemd/system/multi-user.target.wants
        mkdir -p $wanted root/var/lib/troupe/.config/troupe/nodes
        ln -s /lib/systemd/system/troupe@.service $wanted/troupe@a.service
        """);

    assertThat(ShellRunner.run(dir, dpkg("--purge troupe"))).contains("is kept");

    assertThat(kept).exists();
    assertThat(kept.resolveSibling(".config")).doesNotExist();
    assertThat(ShellRunner.run(dir, "find root -path root/var -prune -o -name '*troupe*' -print"))
        .isEmpty();
  }

  private static String dpkg(String action) {
    return "dpkg --root=\"$PWD/root\" --force-depends --force-script-chrootless --log=/dev/null "
        + action;
  }

  private static void checkUnits(Path root) {
    if (ShellRunner.attempt(root, "command -v systemd-analyze").status() == 0) {
      ShellRunner.run(
          root,
          """
          mkdir ../units
          for unit in troupe@ troupe-mount@; do
              sed "s,/usr/bin/troupe,$PWD/usr/bin/troupe," "usr/lib/systemd/system/$unit.service" \\
                  >"../units/${unit}a.service"
          done
          cd ../units
          systemd-analyze verify --man=no ./troupe@a.service ./troupe-mount@a.service
          """);
    }
  }
}
