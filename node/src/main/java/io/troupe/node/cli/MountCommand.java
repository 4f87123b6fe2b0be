package io.troupe.node.cli;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.FsException;
import io.troupe.fuse.FuseMount;
import io.troupe.fuse.FuseSettings;
import io.troupe.fuse.estate.Inheritance;
import io.troupe.gateway.GatewaySettings;
import io.troupe.gateway.fs.VolumeFileSystem;
import io.troupe.node.config.Part;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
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
final class MountCommand implements Callable<Integer> {
  private static final long STOP_SECONDS = 40;

  @ParentCommand private @Nullable TroupeCommand parent;
  @Spec private @Nullable CommandSpec spec;

  @Mixin private final ConsistencyOption consistency = new ConsistencyOption();
  @Mixin private final ClusterOptions cluster = new ClusterOptions();

  @Parameters(index = "0", paramLabel = "VOLUME", description = "name of the volume")
  private String volume = "";

  @Parameters(index = "1", paramLabel = "DIR", description = "mount point")
  private Path directory = Path.of("");

  @Option(
      names = "--background",
      description = "return when the mount is usable; a background process serves it")
  private boolean background;

  @Override
  public Integer call() throws IOException, InterruptedException {
    Optional<Inheritance> left = Inheritance.ofThisProcess();
    // A process that takes over a background mount is detached already.
    if (left.isPresent()) {
      return serve(left, Optional.empty());
    }
    if (BackgroundMount.isChild()) {
      return serve(left, Optional.of(BackgroundMount.ofChild()));
    }
    if (background) {
      // Without the flag, a release that does not know it can take over after a rollback.
      return BackgroundMount.start(
          successor().stream().filter(argument -> !argument.equals("--background")).toList());
    }
    return serve(left, Optional.empty());
  }

  private int serve(Optional<Inheritance> left, Optional<BackgroundMount> daemon)
      throws IOException, InterruptedException {
    Config config = TroupeCommand.of(parent).load(ConfigFactory.empty());
    Part.MOUNT.check(config);
    if (left.isPresent() && !left.get().isMounted()) {
      return 0;
    }
    Optional<Inheritance> kept = left.filter(l -> !l.channels().isEmpty());
    if (kept.isEmpty()) {
      left.ifPresent(
          l ->
              System.err.printf(
                  "troupe: the process that served the mount on %s has died. Linux before 6.9"
                      + " cannot hand over a mount, so the volume is mounted again and programs must"
                      + " reopen their files%n",
                  directory));
      if (left.isEmpty()) { // else what is left stays until there is something in its place
        FuseMount.check(directory);
      }
    }
    CountDownLatch end = new CountDownLatch(1);
    CountDownLatch closed = new CountDownLatch(1);
    try (Outside troupe = connect(config, left.isPresent())) {
      VolumeFileSystem fs =
          troupe.await(troupe.client().openFileSystem(volume, consistency.value()));
      Path backlogs = Path.of(config.getString("troupe.stream.directory"));
      fs.keepBacklogsIn(
          troupe.client().shelf(fs.volume(), backlogs), config.getBoolean("troupe.fuse.defer"));
      fs.keepWritesIn(
          troupe.client().journals(fs.volume(), backlogs),
          config.getBoolean("troupe.fuse.write-back"));
      FuseSettings settings = FuseSettings.parse(config.getConfig("troupe.fuse"), volume);
      try (FuseMount mount =
          kept.isPresent()
              ? FuseMount.takeOver(fs, kept.get(), settings, successor())
              : mount(fs, settings, config, daemon)) {
        var unused = mount.onUnmounted().thenRun(end::countDown);
        Runtime.getRuntime()
            .addShutdownHook(Thread.ofPlatform().unstarted(() -> stop(end, closed)));
        String mounted =
            String.format(
                "Volume %s is mounted on %s%nStop with%s: kill %d%n",
                volume,
                mount.directory(),
                left.isPresent() || daemon.isPresent() ? "" : " Ctrl-C, or",
                ProcessHandle.current().pid());
        System.out.print(mounted);
        if (daemon.isPresent()) {
          daemon.get().reportReady(mounted);
        } else if (left.isEmpty()) {
          Systemd.ofThisProcess().notifyReady("Mounted");
        }
        end.await();
      }
    } finally {
      closed.countDown();
    }
    return 0;
  }

  private FuseMount mount(
      VolumeFileSystem fs, FuseSettings settings, Config config, Optional<BackgroundMount> daemon)
      throws IOException {
    MountOption.tellWhatIsHidden(directory);
    boolean takeOver =
        config.getBoolean("troupe.fuse.take-over")
            && (daemon.isPresent() || !Systemd.ofThisProcess().preventsTakeOver());
    return FuseMount.mount(
        fs,
        directory,
        settings,
        takeOver ? Optional.of(successor()) : Optional.empty(),
        () -> {
          if (daemon.isPresent()) {
            daemon.get().detach();
          }
        });
  }

  /**
   * A hard mount that is in use waits for its cluster; for another the keeper tries for a minute.
   */
  private Outside connect(Config config, boolean isInUse) {
    boolean waits = isInUse && GatewaySettings.of(config.getConfig("troupe.gateway")).isHard();
    while (true) {
      try {
        return Outside.connect(cluster, config);
      } catch (FsException e) {
        if (!waits || e.errno() != Errno.EIO) {
          throw e;
        }
      }
    }
  }

  /** The same words, to the version that is installed then. */
  private List<String> successor() throws IOException {
    String launcher = System.getenv("TROUPE_LAUNCHER");
    if (launcher == null) {
      return List.of(
          Files.readString(Path.of("/proc/self/cmdline")).replaceFirst("\0$", "").split("\0", -1));
    }
    List<String> words =
        Objects.requireNonNull(spec).root().commandLine().getParseResult().originalArgs();
    return Stream.concat(Stream.of(launcher), words.stream()).toList();
  }

  private static void stop(CountDownLatch end, CountDownLatch closed) {
    end.countDown();
    try {
      if (!closed.await(STOP_SECONDS, TimeUnit.SECONDS)) {
        System.err.println("troupe: did not stop within " + STOP_SECONDS + " s, giving up");
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
