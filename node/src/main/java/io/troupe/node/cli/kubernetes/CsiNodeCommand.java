package io.troupe.node.cli.kubernetes;

import io.troupe.csi.CsiServer;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code troupe csi node}. */
@Command(
    name = "node",
    description = "Give the pods of this machine their claims, as bind mounts. Needs root.",
    mixinStandardHelpOptions = true)
final class CsiNodeCommand implements Callable<Integer> {
  @Mixin private final CsiEndpointOption endpoint = new CsiEndpointOption();

  @Option(
      names = "--name",
      required = true,
      paramLabel = "NAME",
      description = "this machine's name in Kubernetes")
  private String name = "";

  @Option(
      names = "--mounts",
      required = true,
      paramLabel = "DIR",
      description = "the directory in which troupe mount has mounted each volume under its name")
  private Path mounts = Path.of("");

  @Override
  public Integer call() throws IOException, InterruptedException {
    endpoint.serveUntilSignal(
        CsiServer.node(endpoint.socket(), CsiEndpointOption.version(), name, mounts));
    return 0;
  }
}
