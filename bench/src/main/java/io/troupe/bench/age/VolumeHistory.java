package io.troupe.bench.age;

import com.typesafe.config.Config;
import io.troupe.bench.cluster.BenchCluster;
import java.io.IOException;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.SequencedMap;
import java.util.stream.Stream;

/** The snapshots and backups of the lab's volume, each with its model. */
final class VolumeHistory {
  /** More would hold all the space, so that deleting files would free none. */
  private static final int KEPT_SNAPSHOTS = 2;

  private static final String RESTORED = "restored";

  private final Lab lab;
  private final Path destination;
  private final SequencedMap<String, TreeModel> snapshots = new LinkedHashMap<>();
  private final SequencedMap<String, TreeModel> backups = new LinkedHashMap<>();

  /** The snapshot that the newest backup keeps for the next one. */
  private String backupSnapshot = "";

  VolumeHistory(Lab lab) throws IOException {
    this.lab = lab;
    this.destination = lab.cluster().disposable().resolve("backups");
  }

  int backupCount() {
    return backups.size();
  }

  /** Takes a snapshot and a backup of an idle volume. Verifies a snapshot before it expires. */
  void add(TreeModel model, Path mount) throws IOException {
    String name = "snapshot" + backups.size();
    lab.cluster().run("snapshot", "create", Lab.VOLUME, name);
    snapshots.put(name, model);
    Config report =
        ClusterStatus.parse(
            lab.cluster().run("backup", "create", Lab.VOLUME, destination.toString(), "--json"));
    backups.put(report.getString("backup.name"), model);
    backupSnapshot = report.getString("snapshot");
    if (snapshots.size() > KEPT_SNAPSHOTS) {
      Map.Entry<String, TreeModel> oldest = snapshots.pollFirstEntry();
      oldest.getValue().verify(mount.resolve(".snapshots").resolve(oldest.getKey()));
      lab.cluster().run("snapshot", "remove", Lab.VOLUME, oldest.getKey());
    }
  }

  void verifyAndRemoveSnapshots(Path mount) throws IOException {
    snapshots.put(backupSnapshot, backups.lastEntry().getValue());
    verify(snapshots, mount.resolve(".snapshots"));
    lab.cluster()
        .run(
            Stream.concat(Stream.of("snapshot", "remove", Lab.VOLUME), snapshots.keySet().stream())
                .toArray(String[]::new));
    snapshots.clear();
  }

  void verifyBackups() throws IOException, InterruptedException {
    try (BenchCluster.TemporaryMount mount = lab.cluster().mountBackups(destination)) {
      verify(backups, mount.path());
    }
  }

  /** Restores the newest backup into a new volume, verifies that, and removes it. */
  void verifyRestore() throws IOException, InterruptedException {
    lab.cluster().run("backup", "restore", destination.toString(), RESTORED);
    try (BenchCluster.TemporaryMount mount = lab.mount(RESTORED)) {
      backups.lastEntry().getValue().verify(mount.path());
    }
    lab.cluster().run("rmvol", "--force", RESTORED);
  }

  private static void verify(Map<String, TreeModel> models, Path parent) throws IOException {
    for (Map.Entry<String, TreeModel> model : models.entrySet()) {
      model.getValue().verify(parent.resolve(model.getKey()));
    }
  }
}
