package io.troupe.node.cli.keys;

import io.troupe.node.keys.CaRequestHandler;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.ParentCommand;

/** {@code troupe key revoke}. */
@Command(
    name = "revoke",
    description = "Revoke the key of a client or node, and close its connections.",
    mixinStandardHelpOptions = true)
public sealed class KeyRevokeCommand implements Callable<Integer> {
  static final String NOT_ALL_ANSWERED =
      "Not all nodes have answered: the others learn of the revocation when they reconnect to the cluster";

  @ParentCommand private @Nullable KeyManagementCommand parent;
  @Mixin private final CaAddressOptions caOptions = new CaAddressOptions();

  @Parameters(paramLabel = "NAME", description = "name of a client, or UUID of a node")
  private String name = "";

  @Override
  public Integer call() throws IOException {
    List<String> reply =
        caOptions.request(KeyManagementCommand.of(parent), CaRequestHandler.REVOKE, name);
    System.out.printf("The key of %s is %s%n", name, outcome());
    if (!Boolean.parseBoolean(reply.get(0))) {
      System.out.println(NOT_ALL_ANSWERED);
    }
    if (Boolean.parseBoolean(reply.get(1))) {
      System.out.println(
          "That node holds the cluster's certificate authority: anyone with its"
              + " authority.pem can still issue keys");
    }
    return 0;
  }

  String outcome() {
    return "revoked";
  }

  /** The name and the output of release 0.2, for existing scripts. */
  @Command(name = "withdraw", hidden = true)
  static final class LegacyWithdrawAlias extends KeyRevokeCommand {
    @Override
    String outcome() {
      return "withdrawn";
    }
  }
}
