package io.troupe.node.cli;

import io.troupe.actors.access.Grant;
import io.troupe.actors.security.Bearer;
import io.troupe.node.keys.Clerk;
import io.troupe.node.keys.Ledger;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParentCommand;

/** {@code troupe key list}. */
@Command(
    name = "list",
    description = "List the keys issued to nodes and clients.",
    mixinStandardHelpOptions = true)
final class KeyListCommand implements Callable<Integer> {
  private static final String ROW = "%-36s  %-20s %-10s %s%n";

  @ParentCommand private @Nullable KeyCommand parent;
  @Mixin private final AtOffice office = new AtOffice();

  @Option(names = "--json", description = "print JSON")
  private boolean json;

  @Override
  public Integer call() throws IOException {
    List<Ledger.Entry> entries = Ledger.entries(office.ask(KeyCommand.of(parent), Clerk.LIST));
    if (json) {
      System.out.println(
          Json.of(
              entries.stream()
                  .map(
                      e ->
                          Map.of(
                              "name",
                              e.bearer().name(),
                              "for",
                              kind(e),
                              "withdrawn",
                              e.isWithdrawn(),
                              "allows",
                              allows(e)))
                  .toList()));
      return 0;
    }
    System.out.printf(ROW, "NAME", "FOR", "STATE", "ALLOWS");
    for (Ledger.Entry e : entries) {
      System.out.printf(
          ROW, e.bearer().name(), kind(e), e.isWithdrawn() ? "withdrawn" : "issued", allows(e));
    }
    return 0;
  }

  private static String kind(Ledger.Entry e) {
    return Bearer.kind(e.bearer().roles()).replace(' ', ',');
  }

  private static String allows(Ledger.Entry e) {
    return e.bearer().grant().map(Grant::toString).orElse("all that a node does");
  }
}
