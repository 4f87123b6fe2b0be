package io.troupe.node.cli.keys;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.troupe.node.cli.connection.CommonOptions;
import java.io.IOException;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.ParentCommand;

/** {@code troupe s3 key revoke}. */
@Command(
    name = "revoke",
    description = "Revoke an S3 key for all gateways, and remove it from a directory.",
    mixinStandardHelpOptions = true)
final class S3KeyRevokeCommand implements Callable<Integer> {
  @ParentCommand private CommonOptions.@Nullable Provider parent;
  @Mixin private final CaAddressOptions caOptions = new CaAddressOptions();
  @Mixin private final S3KeyDirectoryOption keys = new S3KeyDirectoryOption();

  @Parameters(paramLabel = "NAME", description = "name of the key")
  private String name = "";

  @Override
  public Integer call() throws IOException {
    Config config = CommonOptions.of(parent).load(ConfigFactory.empty());
    boolean isKnownToAll =
        new S3KeyIssuer(caOptions.node(), config, keys.directory(config, caOptions.node()))
            .revoke(name);
    System.out.printf("The S3 key %s is revoked%n", name);
    if (!isKnownToAll) {
      System.out.println(KeyRevokeCommand.NOT_ALL_ANSWERED);
    }
    return 0;
  }
}
