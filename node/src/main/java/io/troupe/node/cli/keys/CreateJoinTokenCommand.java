package io.troupe.node.cli.keys;

import io.troupe.actors.directory.Role;
import io.troupe.actors.security.CertificateSubject;
import io.troupe.node.cli.connection.CommonOptions;
import io.troupe.node.keys.CaRequestHandler;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.ParentCommand;
import picocli.CommandLine.Spec;

/** {@code troupe invite}. */
@Command(
    name = "invite",
    description =
        "Print a token with which a node joins a secured cluster (troupe node"
            + " --join TOKEN), or the login string for users (troupe login STRING).",
    mixinStandardHelpOptions = true)
public final class CreateJoinTokenCommand implements Callable<Integer> {
  @ParentCommand private CommonOptions.@Nullable Provider parent;
  @Spec private CommandSpec spec = CommandSpec.create();
  @Mixin private final CaAddressOptions caOptions = new CaAddressOptions();

  @Option(
      names = "--roles",
      paramLabel = "ROLE",
      split = " *, *",
      splitSynopsisLabel = ",",
      description =
          "roles of the new node: DIR (registry of nodes and volumes), MRC (metadata server), OSD"
              + " (stores file data), GATEWAY (mounts volumes)")
  private List<Role> roles = List.of();

  @Option(
      names = "--minutes",
      paramLabel = "N",
      description = "minutes until the token expires, at most 1440 (default: ${DEFAULT-VALUE})")
  private int minutes = 30;

  @Option(
      names = "--count",
      paramLabel = "N",
      description =
          "number of nodes that the token admits, such as one for each disk of troupe osd add"
              + " (default: ${DEFAULT-VALUE})")
  private int count = 1;

  @Option(
      names = "--users",
      description =
          "print the login string, which is the same for all users, does not expire and is"
              + " not secret")
  private boolean isForUsers;

  @Override
  public Integer call() throws IOException {
    if (isForUsers == !roles.isEmpty()) {
      throw new ParameterException(spec.commandLine(), "specify either --roles or --users");
    }
    if (isForUsers) {
      if (count != 1) {
        throw new ParameterException(spec.commandLine(), "--count cannot be combined with --users");
      }
      if (spec.commandLine().getParseResult().hasMatchedOption("--minutes")) {
        throw new ParameterException(
            spec.commandLine(),
            "--minutes cannot be combined with --users: the login string does not expire");
      }
      System.out.println(
          caOptions.request(CommonOptions.of(parent), CaRequestHandler.INVITE_USERS).getFirst());
      return 0;
    }
    String seconds = Long.toString(Duration.ofMinutes(minutes).toSeconds());
    List<String> fields =
        new ArrayList<>(
            List.of(CaRequestHandler.INVITE, CertificateSubject.kind(Set.copyOf(roles)), seconds));
    if (count != 1) {
      fields.add(Integer.toString(count)); // nodes before release 0.4 refuse this field
    }
    System.out.println(
        caOptions.request(CommonOptions.of(parent), fields.toArray(String[]::new)).getFirst());
    return 0;
  }
}
