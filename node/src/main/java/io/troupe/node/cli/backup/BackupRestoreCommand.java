package io.troupe.node.cli.backup;

import com.typesafe.config.Config;
import io.troupe.actors.directory.RegisteredVolume;
import io.troupe.actors.directory.VolumePolicyNames;
import io.troupe.actors.directory.VolumeRecord;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.FsException;
import io.troupe.actors.fs.ErasureCode;
import io.troupe.actors.fs.Redundancy;
import io.troupe.actors.fs.StripingPolicy;
import io.troupe.actors.volume.MetadataDurability;
import io.troupe.actors.volume.VolumeFeature;
import io.troupe.actors.volume.VolumePolicy;
import io.troupe.backup.BackupException;
import io.troupe.backup.catalog.LeafCache;
import io.troupe.backup.catalog.Manifest;
import io.troupe.backup.catalog.ManifestStore;
import io.troupe.backup.catalog.TreeWalker;
import io.troupe.backup.catalog.VolumeDescription;
import io.troupe.backup.destination.Destination;
import io.troupe.backup.repository.DamagedFileException;
import io.troupe.backup.repository.Repository;
import io.troupe.backup.repository.RepositoryLock;
import io.troupe.backup.restore.RestoreCheckpoint;
import io.troupe.backup.restore.RestoreOptions;
import io.troupe.backup.restore.TreeRestorer;
import io.troupe.gateway.fs.VolumeFileSystem;
import io.troupe.node.cli.connection.CliConnection;
import io.troupe.node.cli.connection.ClusterAddressOptions;
import io.troupe.node.cli.output.ByteSize;
import io.troupe.node.cli.output.CommandFailedException;
import io.troupe.node.cli.output.ErrorMessageFormatter;
import io.troupe.node.cli.output.Pluralizer;
import io.troupe.node.cli.output.ProgressBar;
import io.troupe.node.cli.volume.ErasureCodeConverter;
import io.troupe.node.cli.volume.VolumePolicyOptions;
import java.io.IOException;
import java.time.InstantSource;
import java.time.ZoneId;
import java.util.Arrays;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.ParentCommand;

/** {@code troupe backup restore DEST NEW_VOLUME}. */
@Command(
    name = "restore",
    description =
        "Create a volume from a backup. If the command is interrupted, running it again continues the restore. To get single files back, use troupe mount --backup instead.",
    exitCodeListHeading = "Exit status:%n",
    exitCodeList = {
      "0:everything is restored",
      "1:the restore has failed",
      "3:everything is restored except the listed paths"
    },
    mixinStandardHelpOptions = true)
final class BackupRestoreCommand implements Callable<Integer> {
  private static final int SOME_PATHS_AFFECTED = 3;

  @ParentCommand private @Nullable BackupCommand parent;
  @Mixin private final ClusterAddressOptions cluster = new ClusterAddressOptions();

  @Parameters(index = "0", paramLabel = "DEST", description = DestinationOptions.DESCRIPTION)
  private String location = "";

  @Mixin private final DestinationOptions options = new DestinationOptions();

  @Option(names = "--json", description = "print JSON")
  private boolean json;

  @Parameters(index = "1", paramLabel = "NEW_VOLUME", description = "name of the volume to create")
  private String volume = "";

  @Option(
      names = "--at",
      paramLabel = "NAME_OR_TIME",
      description =
          "the backup's name or number, or a local time such as 2030-01-31T18:00 or a date for the newest backup up to then (default: the newest backup)")
  private String at = ManifestStore.LATEST;

  @Option(
      names = "--replicas",
      paramLabel = "N",
      description =
          "number of replicas of all file data (default: as in the backed-up volume and its directories)")
  private @Nullable Integer replicas;

  @Option(
      names = "--code",
      paramLabel = "K+M",
      converter = ErasureCodeConverter.class,
      description = "erasure code of all file data, instead of --replicas")
  private @Nullable ErasureCode code;

  @Option(
      names = "--metadata-replicas",
      paramLabel = "N",
      description =
          "number of MRCs that store the metadata (default: as in the backed-up volume, or with --replicas as for mkvol)")
  private @Nullable Integer metadataReplicas;

  @Option(
      names = "--width",
      paramLabel = "N",
      description =
          "number of OSDs across which each file is striped (default: as in the backed-up volume)")
  private @Nullable Integer width;

  @Option(
      names = "--partitions",
      paramLabel = "N",
      description = "number of metadata partitions (default: as in the backed-up volume)")
  private @Nullable Integer partitions;

  @Mixin private final VolumePolicyOptions policies = new VolumePolicyOptions();

  @Override
  public Integer call() throws IOException, InterruptedException {
    if (replicas != null && (replicas < 1 || replicas > 7)) {
      throw new CommandFailedException("the number of replicas must be 1 to 7, not " + replicas);
    }
    if (code != null && replicas != null) {
      throw new CommandFailedException("give either --replicas or --code, not both");
    }
    Config config = BackupCommand.settings(parent);
    try (Destination destination = options.destination(location)) {
      Repository repository = Repository.open(destination, options.password());
      try (var _ =
          RepositoryLock.acquire(
              destination, RepositoryLock.Operation.RESTORE, InstantSource.system())) {
        Manifest wanted = find(repository);
        try (CliConnection troupe = CliConnection.connect(cluster, config)) {
          Optional<RegisteredVolume> existing =
              troupe.await(troupe.admin().clusterView()).volumes().stream()
                  .filter(v -> v.name().equals(volume) && v.state() == VolumeRecord.State.ACTIVE)
                  .findAny();
          if (existing.isEmpty()) {
            createVolume(troupe, wanted.volume(), rootCode(repository, wanted));
          } else if (existing.get().policy().rootMode() != RestoreCheckpoint.INCOMPLETE_ROOT_MODE) {
            throw volumeExists();
          }
          return restore(troupe, config, repository, wanted);
        }
      }
    }
  }

  private Manifest find(Repository repository) {
    try {
      return new ManifestStore(repository).find(at, ZoneId.systemDefault());
    } catch (DamagedFileException e) {
      throw new CommandFailedException(
          "%s in %s is %s; %s, or choose another backup of troupe backup list with --at"
              .formatted(e.file(), repository, e.fault().label(), e.fault().remedy("copy it back")),
          e);
    }
  }

  private CommandFailedException volumeExists() {
    return new CommandFailedException(
        "volume %s already exists, and has no restore to continue; choose another name, or remove it with troupe rmvol %s"
            .formatted(volume, volume));
  }

  private boolean keepsRedundancy() {
    return replicas == null && code == null;
  }

  private Optional<ErasureCode> rootCode(Repository repository, Manifest manifest) {
    return keepsRedundancy()
        ? new TreeWalker(manifest, new LeafCache(repository), _ -> {}).root().newFileCode()
        : Optional.ofNullable(code);
  }

  private void createVolume(
      CliConnection troupe, VolumeDescription saved, Optional<ErasureCode> rootCode)
      throws InterruptedException {
    VolumePolicy old = saved.policy();
    // Write-back needs this durability. The saved one, quotas and the audit log are set after the
    // files are written.
    VolumePolicy policy =
        new VolumePolicy(
            new StripingPolicy(
                old.striping().objectSizeBytes(), width != null ? width : old.striping().width()),
            RestoreCheckpoint.INCOMPLETE_ROOT_MODE,
            old.rootUid(),
            old.rootGid(),
            Optional.of(MetadataDurability.INTERVAL),
            replicas != null ? replicas : old.replicas());
    OptionalInt metadata =
        metadataReplicas != null
            ? OptionalInt.of(metadataReplicas)
            : keepsRedundancy() ? OptionalInt.of(saved.metadataReplicas()) : OptionalInt.empty();
    int parts = partitions != null ? partitions : saved.partitions();
    VolumePolicyNames names = policies.appliedTo(saved.policies());
    try {
      var unused =
          troupe.await(
              rootCode.isPresent()
                  ? troupe
                      .admin()
                      .createVolume(volume, policy, rootCode.get(), metadata, parts, names)
                  : troupe.admin().createVolume(volume, policy, metadata, parts, names));
    } catch (FsException e) {
      if (e.errno() == Errno.EEXIST) {
        throw volumeExists();
      }
      boolean mayBeTooSmall =
          rootCode.isPresent()
              || policy.replicas() > 1
              || policy.striping().width() > 1
              || metadata.orElse(1) > 1;
      throw new CommandFailedException(
          "cannot create volume %s: %s%s%s"
              .formatted(
                  volume,
                  ErrorMessageFormatter.of(e).orElse(""),
                  mayBeTooSmall
                      ? "; on a smaller cluster, use --replicas, --metadata-replicas or --width"
                      : "",
                  policyHint(names, e.detail())),
          e);
    }
  }

  /**
   * Suggests dropping only the policies that the refusal is about, so that a user who follows the
   * hint does not lose the authorization policy because of a missing label or OSD.
   */
  private static String policyHint(VolumePolicyNames names, String refusal) {
    boolean refusesAll = refusal.startsWith("policies need a newer version");
    String options =
        VolumePolicyNames.KINDS.stream()
            .filter(kind -> !names.of(kind).isEmpty())
            .filter(kind -> refusesAll || refusal.contains(kind.label() + " policy "))
            .map(kind -> " --" + kind.label() + " " + VolumePolicyNames.defaultName(kind))
            .collect(Collectors.joining());
    if (!names.sites().isEmpty() && (refusesAll || refusal.contains("site"))) {
      options += " --sites none";
    }
    return options.isEmpty()
        ? ""
        : "; to restore without %s, use%s"
            .formatted(refusesAll ? "policies" : "that policy", options);
  }

  private int restore(CliConnection troupe, Config config, Repository repository, Manifest wanted)
      throws InterruptedException {
    try (VolumeFileSystem fs = troupe.await(troupe.client().openFileSystem(volume))) {
      VolumeRestoreTarget target = new VolumeRestoreTarget(fs, keepsRedundancy());
      target.enableWriteBack(troupe.client(), config);
      RestoreCheckpoint.Job job = new RestoreCheckpoint.Job(repository, wanted, volumeOptions());
      Optional<RestoreCheckpoint> earlier = RestoreCheckpoint.read(fs);
      Manifest manifest =
          earlier.map(found -> continuedBackup(repository, found.job(), job)).orElse(wanted);
      RestoreCheckpoint checkpoint =
          earlier.or(() -> RestoreCheckpoint.begin(fs, job)).orElseThrow(this::volumeExists);
      String remedy =
          "volume %s is incomplete: run the command again to continue, or remove the volume with troupe rmvol %s"
              .formatted(volume, volume);
      Thread onSignal =
          Thread.ofPlatform().unstarted(() -> System.err.println("troupe: interrupted; " + remedy));
      Runtime.getRuntime().addShutdownHook(onSignal);
      AffectedPathReport paths = new AffectedPathReport(System.err, json);
      TreeRestorer.Outcome outcome;
      try (ProgressBar bar = ProgressBar.start("restoring", "file", json)) {
        if (code != null) {
          // The creation of the volume may have been interrupted before it set the code.
          new VolumeRestoreTarget(fs, true)
              .setNewFileReplicas(fs.root(), Redundancy.of(code).number());
        }
        outcome =
            new TreeRestorer(repository, manifest, target, bar.progress())
                .run(checkpoint, RestoreOptions.DEFAULT, path -> paths.add(manifest.name(), path));
        var unused = troupe.await(fs.delegations().end());
        applyLateSettings(troupe, manifest.volume().policy());
        checkpoint.remove();
      } catch (BackupException | FsException | CommandFailedException e) {
        throw new CommandFailedException(ErrorMessageFormatter.of(e).orElse("") + "; " + remedy, e);
      } finally {
        Runtime.getRuntime().removeShutdownHook(onSignal);
      }
      print(manifest, outcome, paths);
      return paths.count() == 0 ? 0 : SOME_PATHS_AFFECTED;
    }
  }

  /** Describes the options that take effect when the volume is created. */
  private String volumeOptions() {
    return Arrays.asList(
            replicas,
            code,
            metadataReplicas,
            width,
            partitions,
            policies.appliedTo(VolumePolicyNames.DEFAULT))
        .toString();
  }

  /**
   * Without {@code --at}, a restore continues with its backup even if a newer one exists by now.
   */
  private Manifest continuedBackup(
      Repository repository, RestoreCheckpoint.Job started, RestoreCheckpoint.Job wanted) {
    ManifestStore manifests = new ManifestStore(repository);
    Optional<ManifestStore.Id> id =
        manifests.list().stream().filter(m -> m.sequence() == started.sequence()).findAny();
    String obstacle;
    if (!started.repositoryId().equals(wanted.repositoryId())) {
      obstacle = "from another destination; give that destination";
    } else if (id.isEmpty()) {
      obstacle = "of backup " + started.sequence() + ", which is gone; choose another name";
    } else if (started.sequence() != wanted.sequence() && !at.equals(ManifestStore.LATEST)) {
      obstacle = "of backup " + started.sequence() + "; omit --at to continue it";
    } else if (!started.options().equals(wanted.options())) {
      obstacle = "with other settings; repeat the options of the first run";
    } else {
      Manifest manifest = manifests.read(id.get());
      System.err.printf(
          "troupe: continuing the restore of backup %s to volume %s%n", manifest.name(), volume);
      return manifest;
    }
    throw new CommandFailedException(
        "volume %s has an unfinished restore %s, or remove the volume with troupe rmvol %s"
            .formatted(volume, obstacle, volume));
  }

  private void applyLateSettings(CliConnection troupe, VolumePolicy saved)
      throws InterruptedException {
    Optional<MetadataDurability> durability =
        saved.durability().filter(level -> level != MetadataDurability.INTERVAL);
    if (durability.isPresent()) {
      var unused = troupe.await(troupe.admin().changeDurability(volume, durability.get()));
    }
    if (saved.features().contains(VolumeFeature.AUDIT)) {
      var unused = troupe.await(troupe.admin().changeAudit(volume, true));
    }
  }

  private void print(Manifest manifest, TreeRestorer.Outcome outcome, AffectedPathReport paths) {
    if (outcome.renamedEntries() > 0) {
      System.err.printf(
          "troupe: the name .snapshots is reserved, so %s of that name came back under another; search for '%s*' with find -name%n",
          Pluralizer.count(outcome.renamedEntries(), "file"), TreeRestorer.SUBSTITUTE_NAME);
    }
    if (outcome.skippedEntries() > 0) {
      System.err.printf(
          "troupe: skipped %s whose file is not in the backup%n",
          Pluralizer.count(outcome.skippedEntries(), "name"));
    }
    System.out.println(
        json
            ? paths.toJson(
                Map.of(
                    "volume",
                    volume,
                    "backup",
                    manifest.name(),
                    "files",
                    outcome.inodes(),
                    "sizeBytes",
                    manifest.fileBytes(),
                    "renamedNames",
                    outcome.renamedEntries(),
                    "skippedNames",
                    outcome.skippedEntries()))
            : "restored backup %s to volume %s: %s, %s"
                .formatted(
                    manifest.name(),
                    volume,
                    Pluralizer.count(outcome.inodes(), "file"),
                    ByteSize.format(manifest.fileBytes())));
    if (paths.count() > 0) {
      System.err.printf(
          "troupe: the restore is complete except for %s; troupe backup verify shows whether another backup has them, which troupe mount --backup can read%n",
          Pluralizer.count(paths.count(), "listed path"));
    }
  }
}
