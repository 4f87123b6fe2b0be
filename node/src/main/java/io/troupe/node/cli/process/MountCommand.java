package io.troupe.node.cli.process;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import com.typesafe.config.ConfigValueFactory;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.FsException;
import io.troupe.actors.policy.NodeLabels;
import io.troupe.backup.destination.Destination;
import io.troupe.backup.mount.BackupFileSystem;
import io.troupe.backup.repository.Repository;
import io.troupe.fuse.FuseMount;
import io.troupe.fuse.FuseSettings;
import io.troupe.fuse.TakeoverTimeoutErrorResponder;
import io.troupe.fuse.takeover.HandoverFileDescriptors;
import io.troupe.fuse.takeover.MountRestartAttempt;
import io.troupe.fuse.takeover.MountRestartCommandLine;
import io.troupe.fuse.takeover.MountSelfAccessGuard;
import io.troupe.fuse.takeover.ProcessInfo;
import io.troupe.fuse.takeover.StandbyMountProcess;
import io.troupe.gateway.GatewaySettings;
import io.troupe.gateway.fs.VolumeFileSystem;
import io.troupe.gateway.io.Timer;
import io.troupe.gateway.rpc.SuspendExcludingClock;
import io.troupe.node.cli.backup.DestinationOptions;
import io.troupe.node.cli.connection.CliConnection;
import io.troupe.node.cli.connection.ClusterAddressOptions;
import io.troupe.node.cli.connection.CommonOptions;
import io.troupe.node.cli.output.CommandFailedException;
import io.troupe.node.cli.output.ErrorMessageFormatter;
import io.troupe.node.compat.OldReleaseRemounter;
import io.troupe.node.runtime.OptimizingCompilerDelay;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.ParentCommand;
import picocli.CommandLine.Spec;

/** {@code troupe mount VOLUME DIR}: a mount in its own process, outside the cluster. */
@Command(
    name = "mount",
    description =
        "Mount a volume and serve it in the foreground until it is unmounted. If this"
            + " process dies, a new one takes over the mount.",
    mixinStandardHelpOptions = true)
public final class MountCommand implements Callable<Integer> {
  private static final Logger LOG = LoggerFactory.getLogger(MountCommand.class);
  private static final long STOP_SECONDS = 40;
  private static final Duration RECONNECT_PAUSE = Duration.ofSeconds(1);

  @ParentCommand private CommonOptions.@Nullable Provider parent;
  @Spec private @Nullable CommandSpec spec;

  @Mixin private final ReadConsistencyOption consistency = new ReadConsistencyOption();
  @Mixin private final ClusterAddressOptions cluster = new ClusterAddressOptions();

  @Parameters(
      index = "0",
      paramLabel = "VOLUME",
      description = "name of the volume, or with --backup a directory or s3://BUCKET/PREFIX")
  private String volume = "";

  @Parameters(index = "1", paramLabel = "DIR", description = "mount point")
  private Path directory = Path.of("");

  @Option(
      names = "--background",
      description = "return when the mount is usable; a background process serves it")
  private boolean background;

  @Option(
      names = "--backup",
      description =
          "mount the backups in the destination VOLUME read-only, one directory for each; this needs no cluster")
  private boolean backup;

  @Option(
      names = "--site",
      paramLabel = "NAME",
      description =
          "the site of this machine, whose copies it reads (default: troupe.gateway.site if set, or else the site that answers fastest)")
  private @Nullable String site;

  @Mixin private final DestinationOptions destinationOptions = new DestinationOptions();

  private Optional<MountRestartAttempt> attempt = MountRestartAttempt.ofThisProcess();
  private final CountDownLatch closed = new CountDownLatch(1);

  @Override
  public Integer call() throws IOException, InterruptedException {
    try {
      if (destinationOptions.areGiven() && !backup) {
        throw new CommandFailedException("--password-file and --s3-endpoint need --backup");
      }
      if (OldReleaseRemounter.isTrial()) {
        trial(loadSettings());
        return 0;
      }
      Optional<StandbyMountProcess> standby = StandbyMountProcess.ofThisProcess();
      if (standby.isPresent()) {
        return standby.get().isSpare() ? runAsSpare(standby.get()) : remount(standby.get());
      }
      Optional<HandoverFileDescriptors> inherited = HandoverFileDescriptors.ofThisProcess();
      return inherited.isPresent() ? recover(inherited.get()) : mountFirst();
    } finally {
      closed.countDown();
    }
  }

  private int mountFirst() throws IOException, InterruptedException {
    if (background && !BackgroundMount.isChild()) {
      // Without the flag, a release that does not know it can take over after a rollback.
      return BackgroundMount.start(
          command().stream().filter(argument -> !argument.equals("--background")).toList());
    }
    Optional<BackgroundMount> daemon =
        BackgroundMount.isChild() ? Optional.of(BackgroundMount.ofChild()) : Optional.empty();
    Config config = loadSettings();
    FuseMount.check(directory);
    if (backup) {
      return mountBackups(config, daemon);
    }
    try (CliConnection troupe = CliConnection.connect(cluster, config)) {
      checkSite(troupe);
      VolumeFileSystem fs = open(troupe, config);
      return serve(mount(fs, config, directory.toRealPath(), daemon), true, daemon);
    }
  }

  private void checkSite(CliConnection troupe) throws InterruptedException {
    if (site != null) {
      List<String> known = troupe.awaitWithRetry(troupe.admin()::sites).policies().siteNames();
      if (!known.contains(site)) {
        throw new CommandFailedException(
            "no node is in site %s: %s"
                .formatted(
                    site,
                    known.isEmpty()
                        ? "set troupe.node.site on the nodes, or omit --site"
                        : "choose one of " + String.join(", ", known)));
      }
    }
  }

  /** The mount has no state to lose, so no process takes over after a crash. */
  private int mountBackups(Config config, Optional<BackgroundMount> daemon)
      throws IOException, InterruptedException {
    // Programs and device nodes in a backup must not grant privileges on this machine.
    Config fuse =
        ConfigFactory.parseMap(Map.of("read-only", true, "nosuid", true, "nodev", true))
            .withFallback(config.getConfig("troupe.fuse"));
    try (Destination destination = destinationOptions.destination(volume);
        SuspendExcludingClock clock = SuspendExcludingClock.start()) {
      BackupFileSystem fs =
          new BackupFileSystem(
              Repository.open(destination, destinationOptions.password()),
              InstantSource.system(),
              Timer.ofCommonPool(clock));
      VolumeMountArgument.warnIfNotEmpty(directory);
      return serve(
          FuseMount.mount(
              fs,
              directory,
              FuseSettings.parse(fuse, "(backups)"),
              Optional.empty(),
              () -> {
                if (daemon.isPresent()) {
                  daemon.get().detach();
                }
              }),
          true,
          daemon);
    }
  }

  /** Checks the settings and the connection, without mounting. */
  private void trial(Config config) throws InterruptedException {
    try (CliConnection troupe = CliConnection.connect(cluster, config)) {
      var unused = troupe.await(troupe.client().openFileSystem(volume, consistency.value()));
    }
  }

  /** Waits as the spare process, without a connection, and takes over after a crash. */
  private int runAsSpare(StandbyMountProcess spare) throws IOException, InterruptedException {
    Config config = MountTakeoverSettings.loadSaved(CommonOptions.of(parent));
    Thread.ofPlatform().daemon().name("warm-up").start(() -> warmUp(config));
    if (!spare.awaitCrash()) {
      return 0;
    }
    attempt = Optional.of(MountRestartAttempt.beginningNow());
    return recover(HandoverFileDescriptors.ofThisProcess().orElseThrow());
  }

  /** Loads and compiles the code that connects, which is half of a new JVM's takeover. */
  private void warmUp(Config config) {
    try {
      trial(config);
      LOG.info("pid={} event=spare-process-ready", ProcessHandle.current().pid());
    } catch (FsException | CommandFailedException | InterruptedException e) {
      LOG.debug("event=warm-up-failed", e); // the takeover reports a cause that persists
    }
  }

  /** Does everything that can fail while the old process still serves, and then takes over. */
  private int remount(StandbyMountProcess standby) throws IOException, InterruptedException {
    TakeoverPhaseLogger phases = new TakeoverPhaseLogger(Optional.empty());
    try {
      Path mountPoint = standby.mountPoint();
      Config config = loadSettings();
      Optional<String> obstacle =
          MountTakeoverSettings.obstacle(new MountSelfAccessGuard(mountPoint), command(), config);
      if (obstacle.isPresent()) {
        throw new CommandFailedException(obstacle.get());
      }
      phases.finished("start");
      try (CliConnection troupe = CliConnection.connect(cluster, config)) {
        phases.finished("connect");
        VolumeFileSystem fs = open(troupe, config);
        var unused = troupe.await(fs.getAttributes(fs.root())).orThrow();
        MountRestartCommandLine mountRestartCommand = successor(mountPoint, config);
        phases.finished("open");
        if (!standby.awaitTurn()) {
          return 0;
        }
        phases.finished("handover");
        FuseMount mount =
            takeOver(
                troupe,
                fs,
                HandoverFileDescriptors.ofThisProcess().orElseThrow(),
                config,
                mountRestartCommand,
                phases.elapsed());
        phases.finished("recover");
        return serve(mount, false, Optional.empty());
      }
    } catch (IOException | RuntimeException e) {
      standby.reportFailure(
          ErrorMessageFormatter.of(e)
              .orElseGet(() -> ErrorMessageFormatter.singleLine(e.toString())));
      throw e;
    }
  }

  /** Takes over after a crash. The supervisor repeats this if it fails. */
  private int recover(HandoverFileDescriptors inherited) throws IOException, InterruptedException {
    TakeoverPhaseLogger phases = new TakeoverPhaseLogger(attempt);
    if (!inherited.isMounted()) {
      return 0;
    }
    Path mountPoint = inherited.state().mount().directory();
    Config config = loadSettings();
    phases.finished("start");
    try (CliConnection troupe = reconnect(config, inherited)) {
      phases.finished("connect");
      VolumeFileSystem fs = open(troupe, config);
      phases.finished("open");
      FuseMount mount;
      if (inherited.channels().isEmpty()) {
        System.err.printf(
            "troupe: the process that served the mount on %s has died. Linux before 6.9"
                + " cannot hand over a mount, so the volume is mounted again and programs must"
                + " reopen their files%n",
            directory);
        mount = mount(fs, config, mountPoint, Optional.empty());
      } else {
        mount =
            takeOver(
                troupe, fs, inherited, config, successor(mountPoint, config), phases.elapsed());
      }
      phases.finished("recover");
      return serve(mount, false, Optional.empty());
    } catch (FsException | CommandFailedException e) {
      // The cluster can return and a key can be renewed, but a removed volume is gone.
      if (attempt.isEmpty() || (e instanceof FsException f && f.errno() == Errno.ENOENT)) {
        throw e;
      }
      System.err.printf(
          "troupe: cannot take over %s yet: %s%n",
          mountPoint, ErrorMessageFormatter.of(e).orElse(""));
      GatewaySettings gateway = GatewaySettings.of(config.getConfig("troupe.gateway"));
      if (!gateway.isHard()
          && !inherited.channels().isEmpty()
          && attempt.get().sinceCrash().compareTo(gateway.metadataTimeout()) > 0) {
        TakeoverTimeoutErrorResponder.failWaitingCalls(inherited);
      }
      return MountRestartAttempt.TEMPORARY_FAILURE;
    }
  }

  private FuseMount takeOver(
      CliConnection troupe,
      VolumeFileSystem fs,
      HandoverFileDescriptors inherited,
      Config config,
      MountRestartCommandLine mountRestartCommand,
      Duration sinceCrash)
      throws IOException, InterruptedException {
    try {
      return FuseMount.takeOver(fs, inherited, settings(config), mountRestartCommand, sinceCrash);
    } catch (IOException | RuntimeException e) {
      if (inherited.isMounted()) {
        troupe.abandon(); // the next attempt needs the files and locks that this one has inherited
      }
      throw e;
    }
  }

  private Config loadSettings() {
    Config config = MountTakeoverSettings.load(CommonOptions.of(parent), attempt);
    // A malformed name is reported like an unknown one, with the valid names.
    return site == null || !NodeLabels.isSiteName(site)
        ? config
        : config.withValue("troupe.gateway.site", ConfigValueFactory.fromAnyRef(site, "--site"));
  }

  private FuseSettings settings(Config config) {
    return FuseSettings.parse(config.getConfig("troupe.fuse"), volume);
  }

  private MountRestartCommandLine successor(Path mountPoint, Config config) throws IOException {
    return MountTakeoverSettings.save(
        new MountSelfAccessGuard(mountPoint),
        command(),
        config,
        Optional.ofNullable(CommonOptions.of(parent).file),
        cluster.node);
  }

  private VolumeFileSystem open(CliConnection troupe, Config config) throws InterruptedException {
    VolumeFileSystem fs = troupe.await(troupe.client().openFileSystem(volume, consistency.value()));
    Path writeBackDirectory = Path.of(config.getString("troupe.stream.directory"));
    fs.keepBacklogsIn(
        troupe.client().shelf(fs.volume(), writeBackDirectory),
        config.getBoolean("troupe.fuse.metadata-write-back"));
    fs.keepWritesIn(
        troupe.client().journals(fs.volume(), writeBackDirectory),
        config.getBoolean("troupe.fuse.write-back"));
    return fs;
  }

  /** Returns when the volume is unmounted. */
  private int serve(FuseMount mount, boolean isFirst, Optional<BackgroundMount> daemon)
      throws IOException, InterruptedException {
    CountDownLatch end = new CountDownLatch(1);
    try (mount) {
      var unused = mount.onUnmounted().thenRun(end::countDown);
      Runtime.getRuntime().addShutdownHook(Thread.ofPlatform().unstarted(() -> stop(mount, end)));
      String mounted =
          String.format(
              "%s mounted on %s%nStop with%s: kill %d%n",
              backup ? "The backups in " + volume + " are" : "Volume " + volume + " is",
              mount.directory(),
              !isFirst || daemon.isPresent() ? "" : " Ctrl-C, or",
              ProcessHandle.current().pid());
      OptimizingCompilerDelay.processStarted();
      System.out.print(mounted);
      if (daemon.isPresent()) {
        daemon.get().reportReady(mounted);
      } else if (isFirst) {
        SystemdClient.ofThisProcess().notifyReady("Mounted");
      }
      end.await();
    }
    return 0;
  }

  private FuseMount mount(
      VolumeFileSystem fs, Config config, Path mountPoint, Optional<BackgroundMount> daemon)
      throws IOException {
    VolumeMountArgument.warnIfNotEmpty(directory);
    boolean takeOver =
        config.getBoolean("troupe.fuse.take-over")
            && (daemon.isPresent() || !SystemdClient.ofThisProcess().preventsTakeOver());
    Optional<String> obstacle =
        MountTakeoverSettings.obstacle(new MountSelfAccessGuard(mountPoint), command(), config);
    if (takeOver && obstacle.isPresent()) {
      System.err.println(
          "troupe: this mount cannot be recovered if its process crashes: " + obstacle.get());
    }
    return FuseMount.mount(
        fs,
        directory,
        settings(config),
        takeOver && obstacle.isEmpty()
            ? Optional.of(successor(mountPoint, config))
            : Optional.empty(),
        () -> {
          if (daemon.isPresent()) {
            daemon.get().detach();
          }
        });
  }

  /** The supervisor of an earlier version gives up after six attempts, so this process retries. */
  private CliConnection reconnect(Config config, HandoverFileDescriptors inherited)
      throws IOException, InterruptedException {
    while (true) {
      try {
        return CliConnection.connect(cluster, config);
      } catch (FsException e) {
        if (attempt.isPresent() || e.errno() != Errno.EIO || !inherited.isMounted()) {
          throw e;
        }
        System.err.printf("troupe: cannot take over %s yet: %s%n", directory, e.detail());
        Thread.sleep(RECONNECT_PAUSE);
      }
    }
  }

  /**
   * Returns this process's command line for a takeover, which runs the version installed at that
   * time.
   */
  private List<String> command() throws IOException {
    String launcher = System.getenv("TROUPE_LAUNCHER");
    if (launcher == null) {
      List<String> own = new ArrayList<>(ProcessInfo.of(ProcessHandle.current()).commandLine());
      own.set(0, Path.of(System.getProperty("java.home"), "bin", "java").toString());
      return own;
    }
    List<String> words =
        Objects.requireNonNull(spec).root().commandLine().getParseResult().expandedArgs();
    return Stream.concat(Stream.of(launcher), words.stream()).toList();
  }

  /** The exit status after a signal counts as success, so a failed flush must replace it. */
  private void stop(FuseMount mount, CountDownLatch end) {
    end.countDown();
    try {
      if (!closed.await(STOP_SECONDS, TimeUnit.SECONDS)) {
        System.err.println("troupe: did not stop within " + STOP_SECONDS + " s, giving up");
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    Optional<String> failure = mount.flushFailure();
    if (failure.isPresent()) {
      if (!mount.onUnmounted().isDone()) { // otherwise the mount has logged it
        System.err.println("troupe: " + failure.get());
      }
      Runtime.getRuntime().halt(1);
    }
  }
}
