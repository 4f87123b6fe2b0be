package io.troupe.node.cli.session;

import io.troupe.actors.directory.RegisteredVolume;
import io.troupe.actors.fs.FileNameTextEncoding;
import io.troupe.actors.locks.Lock;
import io.troupe.actors.session.ClientStatus;
import io.troupe.actors.time.Deadline;
import io.troupe.node.cli.connection.CliConnection;
import io.troupe.node.cli.connection.CommonOptions;
import io.troupe.node.cli.output.JsonOutput;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParentCommand;

/** {@code troupe session list VOLUME}. */
@Command(
    name = "list",
    description =
        "List the clients that hold delegations, locks or open files. Those that others wait for come first.",
    mixinStandardHelpOptions = true)
final class SessionListCommand implements Callable<Integer> {
  private static final Duration REPORT_WAIT = Duration.ofSeconds(3);
  private static final Duration REPORT_POLL = Duration.ofMillis(100);

  @ParentCommand private CommonOptions.@Nullable Provider parent;
  @Mixin private final VolumeSessionOptions options = new VolumeSessionOptions();

  @Option(names = "--open-files", description = "also list the open files")
  private boolean listsOpenFiles;

  @Option(
      names = "--lock-details",
      description =
          "ask the clients for the locks on files that no other client locks; locking those files is then slower until they are closed")
  private boolean asksForLocks;

  @Override
  public Integer call() throws InterruptedException {
    try (CliConnection troupe = options.connect(parent)) {
      RegisteredVolume volume = options.volume(troupe);
      List<ClientStatus> clients = new ArrayList<>(fetch(troupe, volume));
      clients.sort(Comparator.comparingInt(ClientStatus::waiters).reversed());
      InodePaths paths = new InodePaths(troupe, volume);
      if (options.json) {
        printJson(clients, paths);
      } else {
        printTables(clients, paths);
      }
    }
    return 0;
  }

  private List<ClientStatus> fetch(CliConnection troupe, RegisteredVolume volume)
      throws InterruptedException {
    Deadline deadline = Deadline.after(REPORT_WAIT);
    while (true) {
      List<ClientStatus> clients =
          troupe.await(troupe.admin().clients(volume.toPublic(), asksForLocks));
      if (!asksForLocks
          || deadline.hasExpired()
          || clients.stream()
              .flatMap(c -> c.locks().stream())
              .allMatch(l -> l.lock().isPresent())) {
        return clients;
      }
      Thread.sleep(REPORT_POLL);
    }
  }

  private void printTables(List<ClientStatus> clients, InodePaths paths)
      throws InterruptedException {
    String id = "%-" + clients.stream().mapToInt(c -> c.id().length()).reduce(2, Math::max) + "s  ";
    String row = id + "%6s  %11s  %10s  %5s  %5s  %7s  %s%n";
    System.out.printf(
        row, "ID", "SILENT", "DELEGATIONS", "WRITE-BACK", "OPEN", "LOCKS", "WAITERS", "CLIENT");
    for (ClientStatus c : clients) {
      System.out.printf(
          row,
          c.id(),
          c.silentMillis() / 1000 + "s",
          c.delegations(),
          c.writeBackInodes(),
          c.openFiles(),
          c.lockCount(),
          c.waiters(),
          c.label().isEmpty() ? "-" : FileNameTextEncoding.escape(c.label()));
    }
    if (clients.stream().anyMatch(c -> c.lockCount() > 0)) {
      printLocks(id + "%7s  %-5s  %-5s  %10s  %10s  %7s  %s%n", clients, paths);
    }
    if (listsOpenFiles) {
      System.out.printf("%n" + id + "%s%n", "ID", "OPEN FILE");
      for (ClientStatus c : clients) {
        for (long inode : c.openInodes()) {
          System.out.printf(id + "%s%n", c.id(), text(inode, paths));
        }
      }
    }
  }

  private static void printLocks(String row, List<ClientStatus> clients, InodePaths paths)
      throws InterruptedException {
    System.out.printf(
        "%n" + row, "ID", "PID", "TYPE", "MODE", "START", "END", "WAITERS", "LOCKED FILE");
    for (ClientStatus c : clients) {
      for (ClientStatus.HeldLock held : c.locks()) {
        String file = text(held.inode(), paths);
        if (held.lock().isEmpty()) {
          System.out.printf(row, c.id(), "?", "?", "?", "?", "?", held.waiters(), file);
        } else {
          Lock l = held.lock().get();
          String end = l.end() == Long.MAX_VALUE ? "EOF" : Long.toString(l.end());
          System.out.printf(
              row, c.id(), l.pid(), type(l), mode(l), l.start(), end, held.waiters(), file);
        }
      }
    }
  }

  private static String text(long inode, InodePaths paths) throws InterruptedException {
    return paths.of(inode).map(FileNameTextEncoding::escape).orElse("#" + inode);
  }

  private static String type(Lock lock) {
    return lock.owner().flock() ? "flock" : "fcntl";
  }

  private static String mode(Lock lock) {
    return lock.exclusive() ? "write" : "read";
  }

  private void printJson(List<ClientStatus> clients, InodePaths paths) throws InterruptedException {
    List<Map<String, Object>> all = new ArrayList<>();
    for (ClientStatus c : clients) {
      Map<String, Object> client = new LinkedHashMap<>();
      client.put("id", c.id());
      client.put("client", c.label());
      client.put("silentMillis", c.silentMillis());
      client.put("delegations", c.delegations());
      client.put("writeBackInodes", c.writeBackInodes());
      client.put("openFiles", c.openFiles());
      client.put("locks", c.lockCount());
      client.put("waiters", c.waiters());
      List<Map<String, Object>> locks = new ArrayList<>();
      for (ClientStatus.HeldLock held : c.locks()) {
        locks.add(json(held, paths));
      }
      client.put("lockList", locks);
      if (listsOpenFiles) {
        List<Map<String, Object>> files = new ArrayList<>();
        for (long inode : c.openInodes()) {
          files.add(json(inode, paths));
        }
        client.put("openFileList", files);
      }
      all.add(client);
    }
    System.out.println(JsonOutput.of(all));
  }

  private static Map<String, Object> json(ClientStatus.HeldLock held, InodePaths paths)
      throws InterruptedException {
    Map<String, Object> lock = json(held.inode(), paths);
    lock.put("waiters", held.waiters());
    if (held.lock().isPresent()) {
      Lock l = held.lock().get();
      lock.putAll(Map.of("pid", l.pid(), "type", type(l), "mode", mode(l), "start", l.start()));
      if (l.end() != Long.MAX_VALUE) {
        lock.put("end", l.end());
      }
    }
    return lock;
  }

  private static Map<String, Object> json(long inode, InodePaths paths)
      throws InterruptedException {
    Map<String, Object> file = new LinkedHashMap<>();
    file.put("inode", inode);
    paths.of(inode).ifPresent(path -> JsonOutput.putPath(file, "path", path));
    return file;
  }
}
