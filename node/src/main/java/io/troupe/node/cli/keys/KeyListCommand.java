package io.troupe.node.cli.keys;

import io.troupe.actors.access.ClientKeyPermissions;
import io.troupe.actors.security.CertificateSubject;
import io.troupe.node.cli.output.JsonOutput;
import io.troupe.node.keys.CaRequestHandler;
import io.troupe.node.keys.IssuedKeyRegistry;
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

  @ParentCommand private @Nullable KeyManagementCommand parent;
  @Mixin private final CaAddressOptions caOptions = new CaAddressOptions();

  @Option(names = "--json", description = "print JSON")
  private boolean json;

  @Override
  public Integer call() throws IOException {
    List<IssuedKeyRegistry.Entry> entries =
        IssuedKeyRegistry.entries(
            caOptions.request(KeyManagementCommand.of(parent), CaRequestHandler.LIST));
    if (json) {
      System.out.println(
          JsonOutput.of(
              entries.stream()
                  .map(
                      e ->
                          Map.of(
                              "name",
                              e.certificateSubject().name(),
                              "for",
                              kind(e),
                              "withdrawn",
                              e.isRevoked(),
                              "allows",
                              allows(e)))
                  .toList()));
      return 0;
    }
    System.out.printf(ROW, "NAME", "FOR", "STATE", "ALLOWS");
    for (IssuedKeyRegistry.Entry e : entries) {
      System.out.printf(
          ROW,
          e.certificateSubject().name(),
          kind(e),
          e.isRevoked() ? "withdrawn" : "issued",
          allows(e));
    }
    return 0;
  }

  private static String kind(IssuedKeyRegistry.Entry e) {
    return CertificateSubject.kind(e.certificateSubject().roles()).replace(' ', ',');
  }

  private static String allows(IssuedKeyRegistry.Entry e) {
    return e.certificateSubject()
        .grant()
        .map(ClientKeyPermissions::toString)
        .orElse("all privileges of a node");
  }
}
