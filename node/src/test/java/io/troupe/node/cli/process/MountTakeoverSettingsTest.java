package io.troupe.node.cli.process;

import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.troupe.actors.security.TlsKeyFile;
import io.troupe.fuse.libc.MemfdFile;
import io.troupe.fuse.takeover.MountRestartCommandLine;
import io.troupe.fuse.takeover.MountSelfAccessGuard;
import io.troupe.node.config.ConfigurationLoader;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class MountTakeoverSettingsTest {
  @TempDir Path dir;
  private final List<MemfdFile> openFiles = new ArrayList<>();
  private MountSelfAccessGuard mount;

  @BeforeEach
  void createMountPoint() throws IOException {
    mount = new MountSelfAccessGuard(Files.createDirectory(dir.resolve("mnt")).toRealPath());
  }

  @AfterEach
  void closeFiles() {
    openFiles.forEach(MemfdFile::close);
  }

  @Test
  void aLauncherInsideTheMountPreventsATakeover() {
    Path launcher = mount.root().resolve("bin/troupe");

    assertThat(obstacle(launcher))
        .hasValue(
            "restarting the mount process needs "
                + launcher
                + ", which is below the mount point; move it");
  }

  @Test
  void aLauncherOutsideTheMountAllowsATakeover() {
    assertThat(obstacle(dir.resolve("bin/troupe"))).isEmpty();
  }

  @Test
  void aKeyInsideTheMountIsCopiedForTheNextProcess() throws IOException {
    Path key = Files.writeString(mount.root().resolve("client.pem"), "the key");

    MountRestartCommandLine restart = save(key);
    Files.delete(key); // the next process cannot reach it

    Path copy = savedKey(restart);
    assertThat(Files.readString(copy)).isEqualTo("the key");
    assertThat(restart.files().stream().map(MemfdFile::path).toList()).contains(copy);
    assertThat(restart.variables()).containsEntry("TROUPE_MAY_REREAD", "false");
  }

  @Test
  void aKeyOutsideTheMountIsNotCopied() throws IOException {
    Path key = Files.writeString(dir.resolve("client.pem"), "the key");

    MountRestartCommandLine restart = save(key);

    assertThat(savedKey(restart)).isEqualTo(key);
    assertThat(restart.variables()).containsEntry("TROUPE_MAY_REREAD", "true");
  }

  @Test
  void aRenamedSettingIsSavedUnderTheNameThatOlderReleasesAccept() throws IOException {
    MountRestartCommandLine restart = save("troupe.fuse.metadata-write-back", "false");

    assertThat(savedSettings(restart).getObject("troupe.fuse").unwrapped())
        .isEqualTo(Map.of("defer", "false"));
  }

  private Optional<String> obstacle(Path launcher) {
    return MountTakeoverSettings.obstacle(
        mount, List.of(launcher.toString(), "mount"), config(Map.of()));
  }

  private MountRestartCommandLine save(Path key) throws IOException {
    return save(TlsKeyFile.KEY, key.toString());
  }

  private MountRestartCommandLine save(String setting, String value) throws IOException {
    String localNodes = dir.resolve("nodes").toString();
    Config config = config(Map.of(setting, value, "troupe.tls.local-nodes", localNodes));
    MountRestartCommandLine restart =
        MountTakeoverSettings.save(mount, List.of("troupe"), config, Optional.empty(), "127.0.0.1");
    openFiles.addAll(restart.files());
    return restart;
  }

  private static Config config(Map<String, String> keys) {
    return ConfigurationLoader.load(Optional.empty(), Map.of(), ConfigFactory.parseMap(keys));
  }

  /** The key file that the saved settings name. */
  private static Path savedKey(MountRestartCommandLine restart) throws IOException {
    return Path.of(savedSettings(restart).getString(TlsKeyFile.KEY));
  }

  private static Config savedSettings(MountRestartCommandLine restart) throws IOException {
    String settings = Objects.requireNonNull(restart.variables().get("TROUPE_SAVED_SETTINGS"));
    return ConfigFactory.parseString(Files.readString(Path.of(settings)));
  }
}
