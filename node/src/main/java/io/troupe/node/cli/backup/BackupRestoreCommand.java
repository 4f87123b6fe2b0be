package io.troupe.node.cli.backup;

import com.typesafe.config.Config;
import io.troupe.actors.directory.VolumePolicyNames;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.FsException;
import io.troupe.actors.fs.ErasureCode;
import io.troupe.actors.fs.StripingPolicy;
import io.troupe.actors.id.FileId;
import io.troupe.actors.volume.MetadataDurability;
import io.troupe.actors.volume.VolumeFeature;
import io.troupe.actors.volume.VolumePolicy;
import io.troupe.backup.BackupException;
import io.troupe.backup.catalog.Catalog;
import io.troupe.backup.catalog.CatalogInode;
import io.troupe.backup.catalog.LeafCache;
import io.troupe.backup.catalog.Manifest;
import io.troupe.backup.catalog.ManifestStore;
import io.troupe.backup.catalog.VolumeDescription;
import io.troupe.backup.destination.Destination;
import io.troupe.backup.repository.Repository;
import io.troupe.backup.repository.RepositoryLock;
import io.troupe.backup.restore.TreeRestorer;
import io.troupe.gateway.fs.VolumeFileSystem;
import io.troupe.node.cli.connection.CliConnection;
import io.troupe.node.cli.connection.ClusterAddressOptions;
import io.troupe.node.cli.output.ByteSize;
import io.troupe.node.cli.output.CommandFailedException;
import io.troupe.node.cli.output.ErrorMessageFormatter;
import io.troupe.node.cli.output.JsonOutput;
import io.troupe.node.cli.output.Pluralizer;
import io.troupe.node.cli.output.ProgressBar;
import io.troupe.node.cli.volume.ErasureCodeConverter;
import io.troupe.node.cli.volume.VolumePolicyOptions;
import java.io.IOException;
import java.time.InstantSource;
import java.time.ZoneId;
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
        "Create a volume from a backup. To get single files back, use troupe mount --backup instead.",
    mixinStandardHelpOptions = true)
final class BackupRestoreCommand implements Callable<Integer> {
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
        Manifest manifest = new ManifestStore(repository).find(at, ZoneId.systemDefault());
        try (CliConnection troupe = CliConnection.connect(cluster, config)) {
          createVolume(troupe, manifest.volume(), rootCode(repository, manifest));
          print(manifest, fillOrExplain(troupe, config, repository, manifest));
        }
      }
    }
    return 0;
  }

  private boolean keepsRedundancy() {
    return replicas == null && code == null;
  }

  private Optional<ErasureCode> rootCode(Repository repository, Manifest manifest) {
    return keepsRedundancy()
        ? new Catalog(manifest.shares(), new LeafCache(repository))
            .inode(FileId.ROOT_INODE)
            .flatMap(CatalogInode::newFileCode)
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
            old.rootMode(),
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
        throw new CommandFailedException(
            "volume %s already exists; choose another name, or, if an interrupted restore has left it, remove it with troupe rmvol %s"
                .formatted(volume, volume),
            e);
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

  private TreeRestorer.Outcome fillOrExplain(
      CliConnection troupe, Config config, Repository repository, Manifest manifest)
      throws InterruptedException {
    String remedy =
        "volume %s is incomplete: remove it with troupe rmvol %s, and run the restore again"
            .formatted(volume, volume);
    Thread onSignal =
        Thread.ofPlatform().unstarted(() -> System.err.println("troupe: interrupted; " + remedy));
    Runtime.getRuntime().addShutdownHook(onSignal);
    try {
      return fill(troupe, config, repository, manifest);
    } catch (BackupException | FsException | CommandFailedException e) {
      throw new CommandFailedException(ErrorMessageFormatter.of(e).orElse("") + "; " + remedy, e);
    } finally {
      Runtime.getRuntime().removeShutdownHook(onSignal);
    }
  }

  private TreeRestorer.Outcome fill(
      CliConnection troupe, Config config, Repository repository, Manifest manifest)
      throws InterruptedException {
    try (VolumeFileSystem fs = troupe.await(troupe.client().openFileSystem(volume));
        ProgressBar bar = ProgressBar.start("restoring", "file", json)) {
      VolumeRestoreTarget target = new VolumeRestoreTarget(fs, keepsRedundancy());
      target.enableWriteBack(troupe.client(), config);
      TreeRestorer.Outcome outcome =
          new TreeRestorer(repository, manifest, target, bar.progress()).run();
      var unused = troupe.await(fs.delegations().end());
      Optional<MetadataDurability> durability =
          manifest
              .volume()
              .policy()
              .durability()
              .filter(saved -> saved != MetadataDurability.INTERVAL);
      if (durability.isPresent()) {
        var unusedChange = troupe.await(troupe.admin().changeDurability(volume, durability.get()));
      }
      if (manifest.volume().policy().features().contains(VolumeFeature.AUDIT)) {
        var unusedAudit = troupe.await(troupe.admin().changeAudit(volume, true));
      }
      return outcome;
    }
  }

  private void print(Manifest manifest, TreeRestorer.Outcome outcome) {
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
            ? JsonOutput.of(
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
  }
}
