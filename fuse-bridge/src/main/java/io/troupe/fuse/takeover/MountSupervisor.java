package io.troupe.fuse.takeover;

import io.troupe.fuse.libc.MemfdFile;
import io.troupe.fuse.mount.MountException;
import io.troupe.fuse.mount.MountNamespacePin;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The supervisor of a mount: a shell that waits for the death of this process, and then starts the
 * {@link MountRestartCommandLine}. That gets a {@link HandoverFileDescriptors}, and kills the shell
 * when it serves.
 *
 * <p>A {@link StandbyMountLauncher} gets the first chance, under the same time limit.
 *
 * <p>An attempt that exceeds its time limit is killed, and the next gets twice as long. The shell
 * retries indefinitely after a kill or a {@link MountRestartAttempt#TEMPORARY_FAILURE}, and gives
 * up after 30 other failures in a row, which outlasts a package upgrade. It then aborts the
 * connection if the dead process still holds it: a thread that notifies the kernel may wait there
 * for ever.
 *
 * <p>While this process lives, the shell ignores signals to the process group, such as Ctrl-C.
 */
public final class MountSupervisor implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(MountSupervisor.class);

  /** The environment variable with the process id of the shell that has started this process. */
  static final String VARIABLE = "TROUPE_KEEPER";

  private static final long CHECK_SECONDS = 2;

  // The shell polls because a background timer would keep the mount's descriptors open.
  static final String SCRIPT =
      """
      trap '' INT TERM HUP QUIT PIPE
      dead=$1 device=$2 directory=$3 limit=$4 handover=$5
      shift 5
      quit() { cut; exit; }
      cut() {
        set -- /proc/"$dead"/task/*
        [ $# -lt 2 ] || echo 1 >"/sys/fs/fuse/connections/$device/abort" || umount -f "$directory"
      } >/dev/null 2>&1
      runs() {
        read -r stat <"/proc/$1/stat" && case ${stat##*') '} in Z*) false ;; esac
      } 2>/dev/null
      supervise() {
        ticks=$((limit * 4))
        while runs "$1"; do
          if [ $((ticks -= 1)) -lt 0 ]; then
            kill -9 "$1"
            echo "troupe: the takeover of $directory exceeded $limit s; trying again" >&2
            [ "$limit" -gt 1800 ] || limit=$((limit * 2))
            break
          fi
          sleep 0.25
        done
      }
      [ $# -gt 0 ] || exec >/dev/null 2>&1
      read -r never
      read -r state standby rest <"$handover"
      [ $# -gt 0 ] && [ "$state" != stop ] || { sleep 2; quit; }
      trap quit TERM
      read -r crash rest </proc/uptime
      case $TROUPE_INHERITED in *,*) ;; *) sleep 1; cut ;; esac
      [ "$state" != go ] || supervise "$standby"
      try=0 failures=0
      while [ $failures -lt 30 ]; do
        try=$((try + 1))
        (
          trap - INT TERM HUP QUIT PIPE
          export TROUPE_KEEPER=$$ TROUPE_ATTEMPT="$$ $try $crash"
          exec "$@"
        ) &
        supervise $!
        # A dead process with a thread that waits for the mount cannot be waited for.
        sleep 0.1
        if [ -e /proc/$! ]; then status=137; else wait $!; status=$?; fi
        case $status in
          0 | 130 | 143) quit ;;
          137) [ $try -gt 3 ] || continue ;;
          75) failures=0 ;;
          *) failures=$((failures + 1)) ;;
        esac
        sleep $((try < 4 ? 1 : 3))
      done
      echo "troupe: cannot take over $directory; unmount it and mount it again" >&2
      quit
      """;

  private final MountHandoverState.MountParameters mount;
  private final List<Integer> inherited;
  private final MountRestartCommandLine mountRestartCommand;

  /** See {@link StandbyMountProcess}. */
  private final MemfdFile handover = MemfdFile.of("troupe-handover", new byte[0]);

  private final CountDownLatch closed = new CountDownLatch(1);
  private final StandbyMountLauncher spare =
      new StandbyMountLauncher(handover, () -> launch(StandbyMountProcess.SPARE));
  private ParentWatchingProcess shell;
  private boolean isRemounting;
  private boolean isStopping;

  private MountSupervisor(
      MountHandoverState.MountParameters mount,
      List<Integer> inherited,
      MountRestartCommandLine mountRestartCommand)
      throws IOException {
    this.mount = mount;
    this.inherited = inherited;
    this.mountRestartCommand = mountRestartCommand;
    this.shell = startShell();
  }

  /** Starts a supervisor that only cleans up, for a mount that ends with this process. */
  public static MountSupervisor start(MountHandoverState.MountParameters mount) throws IOException {
    return new MountSupervisor(mount, List.of(), MountRestartCommandLine.NONE);
  }

  /**
   * Starts a supervisor for a mount that outlives this process, and kills the previous supervisor.
   */
  public static MountSupervisor start(
      HandoverFileDescriptors handoverDescriptors, MountRestartCommandLine mountRestartCommand)
      throws IOException {
    Optional<ProcessHandle> previous = previous();
    previous.ifPresent(ProcessHandle::destroyForcibly);
    MountSupervisor supervisor =
        new MountSupervisor(
            handoverDescriptors.state().mount(),
            handoverDescriptors.descriptors(),
            mountRestartCommand);
    Thread.ofPlatform()
        .daemon()
        .name("fuse-keeper-check")
        .start(() -> supervisor.keepAlive(previous.isEmpty()));
    return supervisor;
  }

  private static Optional<ProcessHandle> previous() throws IOException {
    Optional<StandbyMountProcess> standby = StandbyMountProcess.ofThisProcess();
    return standby.isPresent()
        ? standby.get().supervisor()
        : ProcessHandle.current()
            .parent()
            .filter(p -> Long.toString(p.pid()).equals(System.getenv(VARIABLE)));
  }

  private ParentWatchingProcess startShell() throws IOException {
    Map<String, String> environment = mountRestartCommand.environment(mount.directory());
    environment.put(HandoverFileDescriptors.VARIABLE, inheritedNumbers());
    List<String> command = new ArrayList<>(List.of("/bin/sh", "-c", SCRIPT, "troupe-keeper"));
    Stream.of(
            ProcessHandle.current().pid(),
            mount.device(),
            mount.directory(),
            mountRestartCommand.timeout().toSeconds(),
            handover.path())
        .map(String::valueOf)
        .forEach(command::add);
    command.addAll(mountRestartCommand.command());
    return new ParentWatchingProcess(command, environment, descriptors());
  }

  private String inheritedNumbers() {
    return inherited.stream().map(String::valueOf).collect(Collectors.joining(","));
  }

  private List<Integer> descriptors() {
    List<Integer> all = new ArrayList<>(inherited);
    all.add(handover.fd());
    MountNamespacePin.descriptor().ifPresent(all::add);
    mountRestartCommand.files().forEach(file -> all.add(file.fd()));
    return all;
  }

  private void keepAlive(boolean isNewMount) {
    long startNanos = System.nanoTime();
    FirstSpareDelay delay = new FirstSpareDelay();
    boolean isSpareDue = !isNewMount;
    try {
      boolean wasDead = false;
      while (!closed.await(CHECK_SECONDS, TimeUnit.SECONDS)) {
        // The delay lets an operator kill both processes, one after the other.
        wasDead = isShellDead() && !(wasDead && restartShell());
        isSpareDue =
            isSpareDue
                || delay.isOver(
                    Duration.ofNanos(System.nanoTime() - startNanos),
                    ProcessInfo.current().processorTime());
        if (isSpareDue) {
          keepSpare();
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private synchronized void keepSpare() {
    // Without FUSE descriptors, the shell must abort the connection before the next process mounts.
    boolean isWanted = mountRestartCommand.keepsSpare() && inherited.size() > 1;
    if (isWanted && !isRemounting && !isStopping && shell.isAlive()) {
      spare.ensureRunning(shell.pid());
    }
  }

  private synchronized boolean isShellDead() {
    return !isStopping && !shell.isAlive();
  }

  private synchronized boolean restartShell() {
    try {
      if (isShellDead()) {
        if (!isRemounting) {
          spare.stop(); // its promotion names the dead shell
        }
        shell.close();
        shell = startShell();
        LOG.warn("directory={} event=supervisor-restarted", mount.directory());
      }
      return true;
    } catch (IOException e) {
      LOG.error(
          "directory={} event=supervisor-missing cause=\"{}\"", mount.directory(), e.getMessage());
      return false;
    }
  }

  /** The last step of a handover that may fail. */
  @FunctionalInterface
  public interface Preparation {
    void run() throws IOException, InterruptedException;
  }

  /**
   * Starts a {@link StandbyMountProcess}, waits until it is connected, runs the preparation, and
   * makes the standby the next process. The caller must then exit. One thread at a time may call
   * this.
   *
   * @param request the id of the remount
   * @throws IOException with one line for the user; this process remains the mount's server
   */
  public void handOver(String request, Preparation preparation)
      throws IOException, InterruptedException {
    ParentWatchingProcess standby = startStandby(request);
    boolean isCommitted = false;
    try {
      long pid = StandbyMountProcess.awaitReady(handover, standby, mountRestartCommand.timeout());
      preparation.run();
      commit(standby, pid);
      isCommitted = true;
    } finally {
      if (!isCommitted) {
        abort(standby);
      }
    }
  }

  private synchronized ParentWatchingProcess startStandby(String request) throws IOException {
    requireOpen();
    spare.stop(); // it has the old version and the old settings
    ParentWatchingProcess standby = launch(request);
    isRemounting = true;
    return standby;
  }

  private synchronized void abort(ParentWatchingProcess standby) {
    standby.close();
    isRemounting = false;
  }

  private ParentWatchingProcess launch(String request) throws IOException {
    Map<String, String> environment = mountRestartCommand.environment(mount.directory());
    environment.put(
        StandbyMountProcess.VARIABLE,
        new StandbyMountProcess(handover, inheritedNumbers(), request).encode());
    return new ParentWatchingProcess(mountRestartCommand.command(), environment, descriptors());
  }

  private synchronized void commit(ParentWatchingProcess standby, long pid) throws IOException {
    requireOpen();
    if (!standby.isAlive() || !restartShell()) {
      throw new MountException(
          "the new mount process or the mount's supervisor process has died; see the mount's log");
    }
    StandbyMountProcess.promote(handover, pid, shell.pid());
  }

  private void requireOpen() throws MountException {
    if (isStopping) {
      throw new MountException("the volume is being unmounted");
    }
  }

  /**
   * Makes the mount end with this process. The shell stays to abort the connection, in case this
   * process is killed while one of its threads waits in a notification to the kernel.
   */
  public synchronized void cancelTakeover() {
    if (!isStopping) {
      isStopping = true;
      spare.kill();
      try {
        handover.writeLine("stop");
      } catch (IOException e) {
        close();
      }
    }
  }

  /** Stops the supervisor, so that the mount ends with this process. */
  @Override
  public synchronized void close() {
    isStopping = true;
    if (closed.getCount() > 0) {
      closed.countDown();
      shell.close();
      spare.kill();
      handover.close();
    }
  }
}
