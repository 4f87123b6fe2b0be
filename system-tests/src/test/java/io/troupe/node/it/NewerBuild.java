package io.troupe.node.it;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.directory.ProtocolVersions;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import javax.tools.JavaCompiler;
import javax.tools.StandardJavaFileManager;
import javax.tools.ToolProvider;

/**
 * Compiles the classes of a simulated future release by patching the current sources. That release
 * has a newer protocol number, registers nodes with a new message, and adds a component to file
 * attributes and to the stored DIR state. Its classes go first on the class path.
 */
final class NewerBuild {
  private static final Path ROOT = Path.of("..");
  private static final String ACTORS = "actors/src/main/java/io/troupe/actors/";

  /** The protocol number of the simulated release. */
  private static final int PROTOCOL = ProtocolVersions.NEWEST + 1;

  private static final String SHARDING = "sharding/src/main/java/io/troupe/sharding/";

  private final Path sources;
  private final List<Path> changed = new ArrayList<>();

  private NewerBuild(Path sources) {
    this.sources = sources;
  }

  static Path compile(Path dir) throws IOException {
    NewerBuild b = new NewerBuild(Files.createDirectories(dir.resolve("sources")));
    b.patch(ACTORS + "directory/ProtocolVersions.java", "int NEWEST = ", "int NEWEST = 1 + ");
    // Recompile these, because the compiler has inlined the constant.
    b.copySource(ACTORS + "directory/Build.java");
    b.copySource(SHARDING + "joining/ClusterJoinPolicy.java");
    b.patch(
        ACTORS + "directory/DirServiceCommand.java",
        "  record GetNews(",
        """
        record Beat(
            NodeRegistration service, ViewVersion known, ActorRef<ClusterViewDelta> replyTo, String motto)
            implements DirServiceCommand {}

        record GetNews(\
        """);
    b.patch(
        ACTORS + "serialization/MessageKryoRegistrations.java",
        "        Build.class);",
        "        Build.class, DirServiceCommand.Beat.class);");
    b.patch(
        ACTORS + "fs/Attributes.java",
        "    @AddedInLaterRelease List<Long> trees) {",
        """
            @AddedInLaterRelease List<Long> trees,
            @AddedInLaterRelease String color) {
          public Attributes(
              long inode, int mode, int nlink, int uid, int gid, int rdev, long sizeBytes,
              int truncateEpoch, FileTime atime, FileTime mtime, FileTime ctime,
              Optional<FileTime> btime, List<Long> trees) {
            this(inode, mode, nlink, uid, gid, rdev, sizeBytes, truncateEpoch, atime, mtime, ctime,
                btime, trees, "red");
          }
        """);
    b.patch(
        SHARDING + "NodeHeartbeatActor.java",
        "    return new DirServiceCommand.Heartbeat(",
        """
        if (dirViewCache.view().protocol() >= %d) {
          return new DirServiceCommand.Beat(
              service.get(), dirViewCache.view().version(), replyTo, "onward");
        }
        return new DirServiceCommand.Heartbeat(\
        """
            .formatted(PROTOCOL));
    b.patch(
        SHARDING + "directory/DirServiceEntity.java",
        "      case DirServiceCommand.GetNews c -> {}",
        "      case DirServiceCommand.GetNews c -> {}\n      case DirServiceCommand.Beat c -> {}");
    b.patch(
        SHARDING + "directory/ClusterCatalogBehavior.java",
        "        .onCommand(DirServiceCommand.Heartbeat.class, this::heartbeat)",
        """
                .onCommand(DirServiceCommand.Heartbeat.class, this::heartbeat)
                .onCommand(
                    DirServiceCommand.Beat.class,
                    (state, c) -> {
                      context.getLog().info("event=new-message motto={}", c.motto());
                      return heartbeat(
                          state,
                          new DirServiceCommand.Heartbeat(
                              c.service(), c.known(), c.replyTo(), Optional.empty(),
                              Optional.empty(), Optional.empty(), List.of()));
                    })
        """);
    b.patch(
        SHARDING + "directory/ClusterCatalogState.java",
        "    @AddedInLaterRelease List<NodeId> replaceable)",
        "    @AddedInLaterRelease List<NodeId> replaceable,\n"
            + "    @AddedInLaterRelease String motto)");
    b.patch(
        SHARDING + "directory/ClusterCatalogState.java",
        "  public ClusterCatalogState {",
        """
        public ClusterCatalogState(
            List<NodeRegistration> services,
            List<RegisteredVolume> volumes,
            Optional<PartitionRecord> dirGroup,
            int protocol,
            List<ReplicaSet> sets,
            List<NodeId> draining,
            Optional<ClusterPolicies> storedPolicies,
            List<MaintenanceWindow> maintenance,
            List<NodeId> replaceable) {
          this(
              services, volumes, dirGroup, protocol, sets, draining, storedPolicies,
              maintenance, replaceable,
              protocol >= %d ? "onward" : "");
        }

        public ClusterCatalogState {\
        """
            .formatted(PROTOCOL));
    return b.compiled(Files.createDirectories(dir.resolve("classes")));
  }

  private Path copySource(String file) throws IOException {
    Path source = sources.resolve(file);
    if (Files.notExists(source)) {
      Files.createDirectories(source.getParent());
      Files.copy(ROOT.resolve(file), source);
      changed.add(source);
    }
    return source;
  }

  private void patch(String file, String old, String replacement) throws IOException {
    Path source = copySource(file);
    String text = Files.readString(source);
    assertThat(text).as(file).contains(old);
    Files.writeString(source, text.replace(old, replacement));
  }

  private Path compiled(Path classes) throws IOException {
    JavaCompiler compiler = ToolProvider.getSystemJavaCompiler();
    try (StandardJavaFileManager files = compiler.getStandardFileManager(null, null, null)) {
      List<String> options =
          List.of(
              "-d",
              classes.toString(),
              "-cp",
              System.getProperty("java.class.path"),
              "-proc:none",
              "-implicit:none",
              "-nowarn",
              "-parameters");
      boolean compiles =
          compiler
              .getTask(null, files, null, options, null, files.getJavaFileObjectsFromPaths(changed))
              .call();
      assertThat(compiles).isTrue();
    }
    return classes;
  }
}
