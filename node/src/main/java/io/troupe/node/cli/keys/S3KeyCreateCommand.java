package io.troupe.node.cli.keys;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.troupe.node.cli.connection.CommonOptions;
import io.troupe.node.cli.connection.VolumePath;
import io.troupe.node.cli.output.CommandFailedException;
import io.troupe.node.cli.output.JsonOutput;
import io.troupe.node.login.UserIds;
import io.troupe.node.login.system.SystemUserMapping;
import io.troupe.s3.auth.AccessKey;
import io.troupe.s3.auth.AccessKeyDirectory;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.ParentCommand;

/** {@code troupe s3 key create}. */
@Command(
    name = "create",
    description =
        "Create an S3 access key, and print its id and secret. Its buckets are the subdirectories of one directory,"
            + " which it reaches with the permissions of one user.",
    mixinStandardHelpOptions = true)
final class S3KeyCreateCommand implements Callable<Integer> {
  private static final Pattern NUMERIC_USER = Pattern.compile("([0-9]{1,10}):([0-9]{1,10})");

  @ParentCommand private CommonOptions.@Nullable Provider parent;
  @Mixin private final CaAddressOptions caOptions = new CaAddressOptions();
  @Mixin private final S3KeyDirectoryOption keys = new S3KeyDirectoryOption();

  @Parameters(paramLabel = "NAME", description = "name under which the key is listed and revoked")
  private String name = "";

  @Option(
      names = "--volume",
      paramLabel = VolumePath.LABEL,
      required = true,
      description =
          "directory that has the buckets; files can then no longer be renamed or linked into or out of it")
  private String volume = "";

  @Option(
      names = "--user",
      paramLabel = "USER",
      required = true,
      description = "name of a user of this machine, with that user's present groups, or UID:GID")
  private String user = "";

  @Option(
      names = "--rights",
      paramLabel = "ro|rw",
      description = "read-only or read-write access (default: rw)")
  private KeyRestrictionOptions.Mode rights = KeyRestrictionOptions.Mode.RW;

  @Option(names = "--json", description = "print JSON")
  private boolean json;

  @Override
  public Integer call() throws IOException, InterruptedException {
    Config config = CommonOptions.of(parent).load(ConfigFactory.empty());
    AccessKeyDirectory directory = keys.directory(config, caOptions.node());
    AccessKey key =
        new S3KeyIssuer(caOptions.node(), config, directory)
            .create(
                name,
                VolumePath.parse(volume),
                userIds(config),
                rights == KeyRestrictionOptions.Mode.RW);
    System.err.println(
        "The key's files are in " + directory.path() + ", where a gateway must read them.");
    if (json) {
      System.out.println(
          JsonOutput.of(
              Map.of("name", name, "accessKeyId", key.id(), "secretAccessKey", key.secret())));
    } else {
      System.out.printf(
          "aws_access_key_id = %s%naws_secret_access_key = %s%n", key.id(), key.secret());
    }
    return 0;
  }

  private UserIds userIds(Config config) throws IOException {
    Matcher numbers = NUMERIC_USER.matcher(user);
    if (numbers.matches()) {
      return new UserIds(
          Integer.parseUnsignedInt(numbers.group(1)),
          Integer.parseUnsignedInt(numbers.group(2)),
          List.of());
    }
    return new SystemUserMapping()
        .open(config)
        .of(user)
        .orElseThrow(
            () ->
                new CommandFailedException(
                    "this machine has no user " + user + "; give the ids as UID:GID"));
  }
}
