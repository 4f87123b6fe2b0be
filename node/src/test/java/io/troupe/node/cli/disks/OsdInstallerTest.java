package io.troupe.node.cli.disks;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.troupe.actors.directory.Role;
import io.troupe.actors.security.CertificateSubject;
import io.troupe.actors.security.SecurityMode;
import io.troupe.actors.security.TlsContext;
import io.troupe.actors.security.TlsKeyFile;
import io.troupe.node.config.ConfigurationLoader;
import io.troupe.node.keys.CaRequestHandler;
import io.troupe.node.keys.CertificateAuthority;
import io.troupe.node.keys.CertificateAuthorityServer;
import io.troupe.node.keys.IssuedKeyRegistry;
import io.troupe.node.keys.JoinToken;
import io.troupe.node.runtime.DataDiskGuard;
import io.troupe.sharding.security.CertificateAuthorityClient;
import io.troupe.testkit.RequiresTestPrerequisite;
import io.troupe.testkit.TestPrerequisite;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.UserPrincipal;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Installs systemd units below a temporary directory. A CA server stands in for the cluster. */
final class OsdInstallerTest {
  @TempDir Path dir;
  private final CertificateAuthorityServer ca;
  private final TlsContext tls;
  private final Set<String> mounted = new HashSet<>();
  private UserPrincipal user = Files.getOwner(Path.of("/proc/self"));

  OsdInstallerTest() throws IOException {
    Duration lifetime = Duration.ofDays(1);
    CertificateAuthority authority = CertificateAuthority.generate(Instant.now());
    tls =
        TlsContext.of(
            SecurityMode.TLS,
            authority.issue(
                CertificateSubject.withNewId("dir", Set.of(Role.DIR)), Instant.now(), lifetime));
    IssuedKeyRegistry keys = new IssuedKeyRegistry(List.of(), text -> {}, subject -> {});
    ca =
        CertificateAuthorityServer.open(
            "127.0.0.1:0",
            tls,
            new CaRequestHandler(authority, keys, () -> true, lifetime, InstantSource.system()),
            0);
  }

  @AfterEach
  void stop() throws Exception {
    ca.close();
  }

  private Path disk(String name) throws IOException {
    Files.createDirectories(dir.resolve(name).resolve("lost+found"));
    Path disk = dir.resolve(name).toRealPath();
    mounted.add(disk.toString());
    return disk;
  }

  private SystemdOsdUnits units(String systemctl) {
    return new SystemdOsdUnits(
        dir.resolve("etc"), user, List.of("sh", "-c", systemctl, dir + "/calls"));
  }

  private List<OsdInstaller.Osd> add(int invited, Path... directories) throws IOException {
    JoinToken token =
        JoinToken.decode(
            CertificateAuthorityClient.request(
                    ca.address(),
                    tls.newTrustManager(),
                    tls.key(),
                    CaRequestHandler.INVITE,
                    "osd",
                    "3600",
                    Integer.toString(invited))
                .getFirst());
    Config config =
        ConfigurationLoader.load(
            Optional.empty(),
            Map.of(
                "troupe.tls.local-nodes",
                dir + "/nodes",
                "troupe.node.port",
                "2560",
                "troupe.node.metrics",
                "127.0.0.1:2700"),
            ConfigFactory.empty());
    var settings =
        new OsdInstaller.Settings(
            config,
            List.of(ca.address()),
            Optional.of(token),
            Optional.of(disk("ssd")),
            List.of("-Dtroupe.node.zone=rack 1"),
            false);
    return new OsdInstaller(settings, units("false"), new DataDiskGuard(config, dir, () -> mounted))
        .install(List.of(directories));
  }

  @Test
  void writesTheFilesOfThePackagedUnit() throws IOException {
    Files.writeString(
        Files.createDirectories(dir.resolve("etc/troupe")).resolve("stopped.node"),
        "NODE=\"--port 2560\"");

    OsdInstaller.Osd osd = add(1, disk("disk 1")).getFirst();

    assertThat(osd.port()).isGreaterThan(2560);
    assertThat(osd.index()).hasParent(disk("ssd"));
    assertThat(dir.resolve("etc/troupe/osd-" + osd.port() + ".node"))
        .content()
        .startsWith("DATA=\"" + osd.data() + "\"\nNODE=\"--roles osd --port " + osd.port())
        .contains(
            "--host 127.0.0.1 --seed " + ca.address(),
            " '-Dtroupe.node.zone=rack 1' ",
            "metrics=127.0.0.1:")
        .doesNotContain(":2700\"");
    assertThat(dir.resolve("etc/systemd/system/troupe@" + osd.name() + ".service.d/disks.conf"))
        .hasContent("[Unit]\nRequiresMountsFor='" + osd.data() + "' " + osd.index());
  }

  @Test
  void continuesAfterAnInterruption() throws IOException {
    Path[] disks = {disk("a"), disk("b"), disk("c")};
    assertThatThrownBy(() -> add(1, disks)).hasMessageContainingAll("disk 2 of 3", "already used");

    List<OsdInstaller.Osd> osds = add(2, disks);

    assertThat(osds).extracting(OsdInstaller.Osd::wasDefined).containsExactly(true, false, false);
    assertThat(osds).extracting(OsdInstaller.Osd::port).doesNotHaveDuplicates();
    assertThat(add(1, disks))
        .usingRecursiveFieldByFieldElementComparatorOnFields("node", "port")
        .isEqualTo(osds);
  }

  @Test
  void aReplacementDiskKeepsTheDefinitionAndGetsANewIndex() throws IOException {
    OsdInstaller.Osd old = add(1, disk("a")).getFirst();
    Files.writeString(old.definition(), "TROUPE_HEAP=2g\n", StandardOpenOption.APPEND);
    Files.move(old.data(), dir.resolve("dead"));

    OsdInstaller.Osd replacement = add(1, disk("a")).getFirst();

    assertThat(replacement.node()).isNotEqualTo(old.node());
    assertThat(replacement.index()).isNotEqualTo(old.index());
    assertThat(replacement.definition()).isEqualTo(old.definition()).content().contains("HEAP=2g");
  }

  @Test
  void oneUnusableDirectoryLeavesAllDisksUnchanged() throws IOException {
    Path good = disk("good");
    Files.createFile(disk("node").resolve("node.id"));
    Files.createSymbolicLink(disk("linked").resolve("lsm"), dir.resolve("absent"));
    Path photo = Files.createFile(disk("used").resolve("photo"));

    Map.of(
            disk("node"),
            "did not add",
            disk("used"),
            "is not empty",
            disk("linked"),
            "not mounted",
            photo,
            "is not a directory",
            good.resolve("inner"),
            "overlaps",
            disk("100%"),
            "cannot contain",
            dir.resolve("unmounted"),
            "root file system")
        .forEach(
            (bad, message) ->
                assertThatThrownBy(() -> add(2, good, bad)).hasMessageContaining(message));

    assertThat(good.toFile().list()).containsExactly("lost+found");
  }

  @Test
  @RequiresTestPrerequisite(TestPrerequisite.ROOT)
  void theServiceUserOwnsTheResult() throws IOException {
    user = dir.getFileSystem().getUserPrincipalLookupService().lookupPrincipalByName("65534");

    OsdInstaller.Osd osd = add(1, disk("a")).getFirst();

    assertThat(add(1, osd.data()).getFirst().node()).isEqualTo(osd.node());
    for (String file : List.of(".", "key.pem", "node.lock", "format", "lsm", "lsm/owner")) {
      assertThat(Files.getOwner(osd.data().resolve(file))).as(file).isEqualTo(user);
    }
  }

  @Test
  void startsTheUnitsAndReportsAFailure() throws Exception {
    units("echo \"$@\" >>\"$0\"").start(List.of("a", "b"));

    assertThat(dir.resolve("calls"))
        .hasContent("daemon-reload\nenable --now --quiet troupe@a.service troupe@b.service");
    assertThatThrownBy(() -> units("echo Job failed; false").start(List.of("a")))
        .hasMessageContaining("Job failed");
  }

  @Test
  void aConfiguredKeyWithoutRoleOsdIsRefused() throws IOException {
    TlsKeyFile key = new TlsKeyFile(dir.resolve("admin.pem"));
    key.write(tls.key().orElseThrow());
    Config config =
        ConfigurationLoader.load(
            Optional.empty(),
            Map.of("troupe.tls.local-nodes", dir + "/nodes", TlsKeyFile.KEY, key.path().toString()),
            ConfigFactory.empty());
    var settings =
        new OsdInstaller.Settings(
            config, List.of(ca.address()), Optional.empty(), Optional.empty(), List.of(), false);
    var installer =
        new OsdInstaller(settings, units("false"), new DataDiskGuard(config, dir, () -> mounted));

    assertThatThrownBy(() -> installer.install(List.of(disk("a"))))
        .hasMessageContaining("not for osd");

    assertThat(NodeDefinitions.read(units("false")).texts()).isEmpty();
  }
}
