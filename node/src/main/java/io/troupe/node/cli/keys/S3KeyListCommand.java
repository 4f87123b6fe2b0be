package io.troupe.node.cli.keys;

import com.typesafe.config.ConfigFactory;
import io.troupe.node.cli.connection.CommonOptions;
import io.troupe.node.cli.connection.VolumePath;
import io.troupe.node.cli.output.JsonOutput;
import io.troupe.s3.auth.AccessKey;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParentCommand;

/** {@code troupe s3 key list}. */
@Command(
    name = "list",
    description = "List the S3 keys in a directory, without their secrets.",
    mixinStandardHelpOptions = true)
final class S3KeyListCommand implements Callable<Integer> {
  private static final String ROW = "%-20s %-20s  %-12s %-6s %s%n";

  @ParentCommand private CommonOptions.@Nullable Provider parent;
  @Mixin private final CaAddressOptions caOptions = new CaAddressOptions();
  @Mixin private final S3KeyDirectoryOption keys = new S3KeyDirectoryOption();

  @Option(names = "--json", description = "print JSON")
  private boolean json;

  @Override
  public Integer call() throws IOException {
    List<AccessKey> all =
        keys.directory(CommonOptions.of(parent).load(ConfigFactory.empty()), caOptions.node())
            .list();
    if (json) {
      System.out.println(JsonOutput.of(all.stream().map(S3KeyListCommand::toJson).toList()));
      return 0;
    }
    System.out.printf(ROW, "NAME", "ACCESS KEY ID", "USER", "RIGHTS", "DIRECTORY");
    for (AccessKey key : all) {
      String user = Integer.toUnsignedString(key.uid()) + ":" + Integer.toUnsignedString(key.gid());
      System.out.printf(
          ROW,
          key.name(),
          key.id(),
          user,
          rights(key),
          new VolumePath(key.volume(), key.directory()));
    }
    return 0;
  }

  private static String rights(AccessKey key) {
    return key.writes() ? "rw" : "ro";
  }

  private static Map<String, Object> toJson(AccessKey key) {
    return Map.of(
        "name",
        key.name(),
        "accessKeyId",
        key.id(),
        "volume",
        key.volume(),
        "directory",
        key.directory(),
        "uid",
        Integer.toUnsignedLong(key.uid()),
        "gid",
        Integer.toUnsignedLong(key.gid()),
        "rights",
        rights(key));
  }
}
