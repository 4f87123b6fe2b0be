package io.troupe.node.cli.backup;

import io.troupe.actors.directory.RegisteredVolume;
import io.troupe.actors.fs.FileNameTextEncoding;
import io.troupe.actors.quota.Quota;
import io.troupe.actors.volume.VolumeFeature;
import io.troupe.backup.Progress;
import io.troupe.backup.catalog.Share;
import io.troupe.backup.catalog.VolumeDescription;
import io.troupe.backup.create.BackupCreator;
import io.troupe.backup.create.BackupOptions;
import io.troupe.backup.destination.Destination;
import io.troupe.backup.destination.DirectoryDestination;
import io.troupe.backup.repository.Repository;
import io.troupe.fuse.mount.ProcMountInfo;
import io.troupe.gateway.fs.VolumeFileSystem;
import io.troupe.node.cli.connection.CliConnection;
import io.troupe.node.cli.connection.ClusterAddressOptions;
import io.troupe.node.cli.connection.TroupeMountTable;
import io.troupe.node.cli.output.ByteSize;
import io.troupe.node.cli.output.CommandFailedException;
import io.troupe.node.cli.output.JsonOutput;
import io.troupe.node.cli.output.Pluralizer;
import io.troupe.node.cli.output.ProgressBar;
import java.io.IOException;
import java.time.InstantSource;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.ParentCommand;
import picocli.CommandLine.TypeConversionException;

/** {@code troupe backup create VOLUME DEST}. */
@Command(
    name = "create",
    description =
        "Back up a snapshot of a volume. Only changes since the previous backup are read and stored. If the command is interrupted, running it again finishes that backup, and then backs up the changes since. The exit status is 3 if the backup lacks data that the volume could not read, or may lack the changes of a client that did not respond.",
    mixinStandardHelpOptions = true)
final class BackupCreateCommand implements Callable<Integer> {
  /** As in restic: the backup exists, but lacks some data. */
  private static final int SOME_DATA_MISSING = 3;

  @ParentCommand private @Nullable BackupCommand parent;
  @Mixin private final ClusterAddressOptions cluster = new ClusterAddressOptions();

  @Parameters(index = "0", paramLabel = "VOLUME", description = "name of the volume")
  private String volume = "";

  @Parameters(index = "1", paramLabel = "DEST", description = DestinationOptions.DESCRIPTION)
  private String location = "";

  @Mixin private final DestinationOptions options = new DestinationOptions();

  @Option(names = "--json", description = "print JSON")
  private boolean json;

  @Option(
      names = "--share",
      paramLabel = "K/N",
      converter = ShareConverter.class,
      description =
          "do part K of N of the work; the backup is complete when all N parts have run, on any machines")
  private Share share = Share.WHOLE;

  @Option(
      names = "--full",
      description = "read and store everything again, without building on earlier backups")
  private boolean full;

  @Option(
      names = "--skip-offline",
      description =
          "record the files on offline OSDs as unreadable, instead of failing; the next backup stores them again")
  private boolean skipOffline;

  @Override
  public Integer call() throws IOException, InterruptedException {
    Optional<PasswordFile> password = options.readPasswordFile();
    BackupCreator.Outcome outcome;
    Progress progress;
    try (Destination destination = options.destination(location);
        CliConnection troupe = CliConnection.connect(cluster, BackupCommand.settings(parent));
        VolumeFileSystem fs = troupe.await(troupe.client().openFileSystem(volume));
        ProgressBar bar = ProgressBar.start("backing up", "file", json)) {
      // A key that may not make backups fails here, before the destination is bound to the volume.
      if (fs.isRestricted()) {
        throw new CommandFailedException("a backup needs an unrestricted key; give one with --key");
      }
      VolumeDescription description = describe(troupe, fs);
      progress = bar.progress();
      outcome =
          new BackupCreator(
                  openOrCreate(destination, password, fs),
                  fs.snapshots(),
                  InstantSource.system(),
                  DestinationOptions::warn)
              .run(
                  description,
                  new BackupOptions(share, full).withSkipsOffline(skipOffline),
                  progress);
    }
    for (String path : outcome.unreadablePaths()) {
      DestinationOptions.warn(
          "cannot read " + FileNameTextEncoding.escape(path) + ": input/output error");
    }
    if (!outcome.snapshot().leftOut().isEmpty()) {
      System.err.println(
          "troupe: the backup may lack the latest changes of "
              + FileNameTextEncoding.escape(String.join(", ", outcome.snapshot().leftOut()))
              + ", which did not respond in time");
    }
    System.out.println(json ? JsonOutput.of(toJson(outcome, progress)) : text(outcome, progress));
    if (!outcome.unreadablePaths().isEmpty()) {
      DestinationOptions.warn(
          "the backup lacks data of %s; start offline OSDs, run troupe check %s, and restore or delete damaged files; the next backup reads them again"
              .formatted(Pluralizer.count(outcome.unreadablePaths().size(), "file"), volume));
    }
    return outcome.lacksNothing() ? 0 : SOME_DATA_MISSING;
  }

  private Repository openOrCreate(
      Destination destination, Optional<PasswordFile> password, VolumeFileSystem fs)
      throws IOException {
    boolean isNew = !Repository.existsIn(destination);
    if (isNew) {
      password.ifPresent(file -> file.checkAsNew(DestinationOptions::warn));
    }
    String where = location;
    if (destination instanceof DirectoryDestination) {
      DestinationDirectoryCheck check =
          new DestinationDirectoryCheck(location, DestinationOptions::warn);
      check.checkSpelling(options.hasEndpoint(), isNew);
      check.checkOutside(volume, TroupeMountTable.read());
      if (isNew) {
        check.checkAsNew(ProcMountInfo.read());
      }
      where = check.absolute().toString();
    }
    Repository repository =
        Repository.openOrCreate(
            destination, password.map(PasswordFile::password), fs.volume().toString());
    if (isNew) {
      DestinationOptions.warn(
          "created a new %s repository in %s"
              .formatted(password.isPresent() ? "encrypted" : "unencrypted", where));
    } else {
      password.ifPresent(file -> file.checkAsExisting(DestinationOptions::warn));
    }
    return repository;
  }

  private VolumeDescription describe(CliConnection troupe, VolumeFileSystem fs)
      throws InterruptedException {
    RegisteredVolume found =
        troupe
            .awaitWithRetry(troupe.client()::clusterView)
            .volume(fs.volume())
            .orElseThrow(() -> new CommandFailedException("volume " + volume + " was removed"));
    List<Quota> quotas =
        found.policy().features().contains(VolumeFeature.QUOTAS)
            ? fs.quotas().list().stream().filter(quota -> !quota.limit().isNone()).toList()
            : List.of();
    return new VolumeDescription(
        volume,
        found.policy(),
        found.partitions().size(),
        found.partitions().getFirst().members().size(),
        quotas,
        troupe.awaitWithRetry(troupe.admin()::policies).volume(fs.volume()),
        troupe.await(fs.snapshotDirectory().get()).orThrow());
  }

  private String text(BackupCreator.Outcome outcome, Progress progress) {
    String work =
        "read %s of %s, stored %s%s"
            .formatted(
                ByteSize.format(progress.bytes()),
                Pluralizer.count(
                    progress.files(), outcome.isIncremental() ? "changed file" : "file"),
                ByteSize.format(outcome.addedBytes()),
                outcome.isResumed() ? " (continued from an earlier run)" : "");
    return outcome
        .manifest()
        .map(
            m ->
                "backup %s of volume %s %s: %s, %s; %s"
                    .formatted(
                        m.name(),
                        volume,
                        state(outcome),
                        Pluralizer.count(m.inodes(), "file"),
                        ByteSize.format(m.fileBytes()),
                        work))
        .orElseGet(
            () ->
                "share %s of volume %s is done: %s; the backup still needs %s"
                    .formatted(
                        share,
                        volume,
                        work,
                        outcome.missingShares().stream()
                            .map(Share::toString)
                            .collect(Collectors.joining(", "))));
  }

  private static String state(BackupCreator.Outcome outcome) {
    if (outcome.lacksNothing()) {
      return "is complete";
    }
    return outcome.unreadablePaths().isEmpty()
        ? "was made, but may lack the latest changes"
        : "was made, but lacks unreadable data";
  }

  private Map<String, Object> toJson(BackupCreator.Outcome outcome, Progress progress) {
    Map<String, Object> all = new LinkedHashMap<>();
    all.put("complete", outcome.manifest().isPresent());
    outcome.manifest().ifPresent(m -> all.put("backup", BackupListCommand.toJson(m)));
    all.put("share", share.toString());
    all.put("missingShares", outcome.missingShares().stream().map(Share::toString).toList());
    all.put("snapshot", outcome.snapshot().name());
    all.put("snapshotTime", outcome.snapshot().created().toInstant().toString());
    all.put("incremental", outcome.isIncremental());
    all.put("resumed", outcome.isResumed());
    all.put("scannedFiles", progress.files());
    all.put("readBytes", progress.bytes());
    all.put("storedBytes", outcome.addedBytes());
    all.put(
        "unreadable",
        outcome.unreadablePaths().stream().map(FileNameTextEncoding::escape).toList());
    return all;
  }

  static final class ShareConverter implements ITypeConverter<Share> {
    @Override
    public Share convert(String text) {
      try {
        return Share.parse(text);
      } catch (IllegalArgumentException e) {
        throw new TypeConversionException(e.getMessage());
      }
    }
  }
}
