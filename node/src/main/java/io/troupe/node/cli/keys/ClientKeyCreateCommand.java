package io.troupe.node.cli.keys;

import io.troupe.actors.access.ClientKeyPermissions;
import io.troupe.actors.security.CertificateSubject;
import io.troupe.actors.security.TlsCredentials;
import io.troupe.actors.security.TlsKeyFile;
import io.troupe.node.cli.connection.CommonOptions;
import io.troupe.node.cli.output.CommandFailedException;
import io.troupe.node.keys.CaRequestHandler;
import io.troupe.sharding.security.CaMessageCodec;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.security.KeyPair;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.ParentCommand;

/** {@code troupe client create}. */
@Command(
    name = "create",
    description =
        "Create an access key (a file with a TLS certificate and private key) for one client"
            + " machine to use with --key. Unless options restrict it, the key can read and write"
            + " all volumes and administer the cluster.",
    mixinStandardHelpOptions = true)
final class ClientKeyCreateCommand implements Callable<Integer> {
  @ParentCommand private @Nullable ClientKeyCommand parent;
  @Mixin private final CaAddressOptions caOptions = new CaAddressOptions();
  @Mixin private final KeyRestrictionOptions limits = new KeyRestrictionOptions();

  @Parameters(paramLabel = "NAME", description = "name under which the key is listed and revoked")
  private String name = "";

  @Option(
      names = "--out",
      paramLabel = "FILE",
      description = "file to write the key to (default: NAME.pem)")
  private @Nullable Path out;

  @Override
  public Integer call() throws IOException, InterruptedException {
    Path file =
        (out == null ? Path.of(CertificateSubject.withNewId(name, Set.of()).name() + ".pem") : out)
            .toAbsolutePath();
    // Check the file first, because issuing the key uses up the name.
    if (Files.exists(file, LinkOption.NOFOLLOW_LINKS)) {
      throw new CommandFailedException(file + " already exists; choose another file with --out");
    }
    if (!Files.isWritable(file.resolveSibling("."))) {
      throw new CommandFailedException(
          "cannot create " + file + "; choose another file with --out");
    }
    CommonOptions common = ClientKeyCommand.of(parent);
    Optional<ClientKeyPermissions> grant = limits.grant(() -> caOptions.connect(common));
    KeyPair pair = TlsCredentials.generateKeyPair();
    Stream<String> fields =
        Stream.concat(
            Stream.of(
                CaRequestHandler.CREATE, name, CaMessageCodec.encodePublicKey(pair.getPublic())),
            grant.map(ClientKeyPermissions::words).stream());
    List<String> reply = caOptions.request(common, fields.toArray(String[]::new));
    new TlsKeyFile(file).write(CaMessageCodec.key(pair, reply.getFirst()));
    System.out.printf(
        "The key of %s is in %s. Keep the file secret and its directory writable: the"
            + " client renews the key automatically%n",
        name, file);
    return 0;
  }
}
