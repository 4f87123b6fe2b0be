package io.troupe.node.cli;

import com.typesafe.config.ConfigFactory;
import io.troupe.actors.directory.Role;
import io.troupe.fuse.FuseMount;
import io.troupe.node.keys.Token;
import io.troupe.node.runtime.NodeOptions;
import io.troupe.node.runtime.NodeRuntime;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.ParentCommand;
import picocli.CommandLine.Spec;

/** {@code troupe node}: one node of a cluster, in the foreground. */
@Command(
    name = "node",
    description = "Run one node of a cluster with the given roles. Ctrl-C or SIGTERM stops it.",
    mixinStandardHelpOptions = true)
final class NodeCommand implements Callable<Integer> {
  @ParentCommand private @Nullable TroupeCommand parent;
  @Spec private CommandSpec spec = CommandSpec.create();
  @Mixin private final ConsistencyOption consistency = new ConsistencyOption();

  @Option(
      names = "--roles",
      paramLabel = "ROLE",
      split = ",",
      description = "what the node does: ${COMPLETION-CANDIDATES}; with --join as the token says")
  private List<Role> roles = List.of();

  @Option(
      names = "--data",
      paramLabel = "DIR",
      description = "what the node stores; with --join by default where troupe up has it")
  private @Nullable Path data;

  @Option(
      names = "--join",
      paramLabel = "TOKEN",
      description =
          "of troupe invite: fetches a key, and joins that cluster; may stay for later starts")
  private @Nullable String join;

  @Option(
      names = "--seed",
      paramLabel = "HOST[:PORT]",
      description =
          "a node to join the cluster through; repeatable; none: this node begins a cluster, a closed one. A closed one on another machine takes --join")
  private List<String> seeds = new ArrayList<>();

  @Option(names = "--host", paramLabel = "HOST", description = "address that others reach it by")
  private @Nullable String host;

  @Option(names = "--port", paramLabel = "PORT", description = "its port, 0 for a free one")
  private @Nullable Integer port;

  @Option(
      names = "--mount",
      paramLabel = "VOLUME=DIR",
      converter = MountOption.Converter.class,
      description = "mount a volume; repeatable; needs role gateway")
  private List<MountOption> mounts = List.of();

  @Override
  public Integer call() throws IOException, InterruptedException {
    Optional<Token> token = Optional.ofNullable(join).map(Token::decode);
    if (token.isEmpty() && (roles.isEmpty() || data == null)) {
      throw new ParameterException(spec.commandLine(), missing());
    }
    if (roles.isEmpty()) {
      roles = token.orElseThrow().roles().stream().sorted().toList();
    }
    if (!mounts.isEmpty() && !roles.contains(Role.GATEWAY)) {
      throw new CommandFailure("--mount needs role gateway");
    }
    Map<String, Object> decided = new HashMap<>();
    if (host != null) {
      decided.put("troupe.node.host", host);
    }
    if (port != null) {
      decided.put("troupe.node.port", port);
    }
    NodeOptions options =
        new NodeOptions(
            EnumSet.copyOf(roles),
            data == null ? UpCommand.defaultData() : data,
            Stream.concat(seeds.stream(), token.stream().map(Token::seed)).distinct().toList(),
            TroupeCommand.of(parent).load(ConfigFactory.parseMap(decided, "the command line")),
            token);
    for (MountOption m : mounts) {
      FuseMount.check(m.directory());
    }
    try (Foreground node = Foreground.of(NodeRuntime.start(options))) {
      for (MountOption m : mounts) {
        MountOption.tellWhatIsHidden(m.directory());
        node.runtime().mount(m.volume(), m.directory(), consistency.value());
        System.out.printf(
            "Volume %s is mounted on %s%n", m.volume(), m.directory().toAbsolutePath().normalize());
      }
      System.out.printf(
          "Node %s is running with roles %s on %s%n",
          node.runtime().node(),
          String.join(",", roles.stream().map(Role::label).toList()),
          node.runtime().address());
      System.out.printf("Stop with Ctrl-C, or: kill %d%n", ProcessHandle.current().pid());
      CatchingUp.tell(node.runtime());
      node.awaitEnd();
    }
    return 0;
  }

  private String missing() {
    if (roles.isEmpty() && data == null) {
      return "Missing required options: '--roles=ROLE', '--data=DIR'";
    }
    return "Missing required option: " + (data == null ? "'--data=DIR'" : "'--roles=ROLE'");
  }
}
