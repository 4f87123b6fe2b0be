package io.troupe.node.cli;

import io.troupe.node.keys.Clerk;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.ParentCommand;

/** {@code troupe key withdraw}. */
@Command(
    name = "withdraw",
    description = "Put a client or node out, also with the connections that it has.",
    mixinStandardHelpOptions = true)
final class KeyWithdrawCommand implements Callable<Integer> {
  @ParentCommand private @Nullable KeyCommand parent;
  @Mixin private final AtOffice office = new AtOffice();

  @Parameters(paramLabel = "NAME", description = "a client's, or the uuid of a node")
  private String name = "";

  @Override
  public Integer call() throws IOException {
    List<String> said = office.ask(KeyCommand.of(parent), Clerk.WITHDRAW, name);
    System.out.printf("The key of %s is withdrawn%n", name);
    if (!Boolean.parseBoolean(said.get(0))) {
      System.out.println(
          "Not all nodes have answered: they hear of it when they reach one that has");
    }
    if (Boolean.parseBoolean(said.get(1))) {
      System.out.println(
          "That node has the cluster's authority: who has its authority.pem can make other keys");
    }
    return 0;
  }
}
