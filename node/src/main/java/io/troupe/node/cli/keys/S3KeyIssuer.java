package io.troupe.node.cli.keys;

import com.typesafe.config.Config;
import io.troupe.actors.access.ClientKeyPermissions;
import io.troupe.actors.access.UidGidMap;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.security.CertificateSubject;
import io.troupe.actors.security.TlsCredentials;
import io.troupe.actors.security.TlsKeyFile;
import io.troupe.node.cli.connection.CliConnection;
import io.troupe.node.cli.connection.VolumePath;
import io.troupe.node.cli.output.CommandFailedException;
import io.troupe.node.keys.CaRequestHandler;
import io.troupe.node.keys.IssuedKeyRegistry;
import io.troupe.node.login.UserIds;
import io.troupe.node.runtime.DurableFileWriter;
import io.troupe.node.runtime.ProcessUser;
import io.troupe.s3.auth.AccessKey;
import io.troupe.s3.auth.AccessKeyDirectory;
import io.troupe.sharding.security.CaMessageCodec;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.FileOwnerAttributeView;
import java.nio.file.attribute.UserPrincipal;
import java.security.KeyPair;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Creates and revokes S3 keys, each with a restricted Troupe key from the certificate authority.
 *
 * @param node the address of a local node with role dir
 */
public record S3KeyIssuer(String node, Config config, AccessKeyDirectory keys) {
  private static final String TROUPE_KEY_PREFIX = "s3-";
  private static final Pattern NAME = Pattern.compile("[A-Za-z0-9][A-Za-z0-9._-]{0,60}");

  public AccessKey create(String name, VolumePath root, UserIds user, boolean writes)
      throws IOException, InterruptedException {
    if (!NAME.matcher(name).matches()) {
      throw new CommandFailedException(
          "the name of an S3 key has up to 61 letters, digits, dots, dashes and underscores");
    }
    if (isIssued(name)) {
      throw new CommandFailedException(
          "an S3 key "
              + name
              + " exists; choose another name, or run troupe s3 key revoke "
              + name
              + " first");
    }
    // Check the directory first, because issuing the key uses up the name.
    Path parent = keys.path().resolve("..").normalize();
    Files.createDirectories(parent);
    DurableFileWriter.makeDirectory(keys.path());
    // Root creates keys for a gateway that runs as a service's user.
    UserPrincipal owner = Files.getOwner(isDataDirectory(parent) ? parent : keys.path());
    giveTo(owner, keys.path());
    if (!Files.isWritable(keys.path())) {
      throw new CommandFailedException(
          "cannot write to " + keys.path() + "; choose another directory with --keys");
    }
    ClientKeyPermissions grant;
    try (CliConnection troupe = CaAddressOptions.connect(node, config)) {
      grant =
          new ClientKeyPermissions(
              writes,
              Optional.of(KeyRestrictionOptions.place(troupe, root)),
              Optional.of(onlyAs(user)),
              false);
    }
    AccessKey key =
        AccessKey.generate(name, root.volume(), root.path(), user.uid(), user.gid(), writes);
    KeyPair pair = TlsCredentials.generateKeyPair();
    List<String> reply =
        CaAddressOptions.request(
            node,
            config,
            CaRequestHandler.CREATE,
            TROUPE_KEY_PREFIX + name,
            CaMessageCodec.encodePublicKey(pair.getPublic()),
            grant.words());
    new TlsKeyFile(keys.troupeKeyFile(key.id())).write(CaMessageCodec.key(pair, reply.getFirst()));
    DurableFileWriter.write(
        keys.path(), String.valueOf(keys.secretFile(key.id()).getFileName()), key.render());
    giveTo(owner, keys.troupeKeyFile(key.id()));
    giveTo(owner, keys.secretFile(key.id()));
    return key;
  }

  static boolean isDataDirectory(Path directory) {
    return Files.exists(directory.resolve("node.id"));
  }

  private static void giveTo(UserPrincipal owner, Path file) throws IOException {
    FileOwnerAttributeView view =
        Files.getFileAttributeView(file, FileOwnerAttributeView.class, LinkOption.NOFOLLOW_LINKS);
    if (ProcessUser.current().uid() == 0) {
      view.setOwner(owner);
    }
  }

  /**
   * Whether a key is neither revoked nor expired, and belongs to this volume and not a predecessor.
   */
  public boolean isUsable(AccessKey key, VolumeId volume) throws IOException {
    if (!Files.exists(keys.troupeKeyFile(key.id())) || !isIssued(key.name())) {
      return false;
    }
    TlsCredentials troupeKey = new TlsKeyFile(keys.troupeKeyFile(key.id())).read();
    return TlsCredentials.validityError(troupeKey.certificate(), Instant.now()).isEmpty()
        && troupeKey
            .subject()
            .flatMap(CertificateSubject::grant)
            .filter(grant -> grant.has(volume))
            .isPresent();
  }

  private static ClientKeyPermissions.Users onlyAs(UserIds user) {
    List<UidGidMap.Range> groups =
        Stream.concat(Stream.of(user.gid()), user.groups().stream())
            .distinct()
            .map(gid -> UidGidMap.Range.of(gid, gid))
            .toList();
    return new ClientKeyPermissions.Users(
        new UidGidMap(List.of(UidGidMap.Range.of(user.uid(), user.uid()))), new UidGidMap(groups));
  }

  private boolean isIssued(String name) throws IOException {
    return IssuedKeyRegistry.entries(CaAddressOptions.request(node, config, CaRequestHandler.LIST))
        .stream()
        .anyMatch(
            entry ->
                !entry.isRevoked()
                    && entry.certificateSubject().name().equals(TROUPE_KEY_PREFIX + name));
  }

  /**
   * Removes a key's files, which works without the cluster, and then revokes it. Returns whether
   * all nodes have confirmed that. A second call completes an interrupted one.
   */
  public boolean revoke(String name) throws IOException {
    List<AccessKey> local = keys.list().stream().filter(key -> key.name().equals(name)).toList();
    for (AccessKey key : local) {
      Files.deleteIfExists(keys.secretFile(key.id()));
      Files.deleteIfExists(keys.troupeKeyFile(key.id()));
    }
    if (isIssued(name)) {
      return Boolean.parseBoolean(
          CaAddressOptions.request(node, config, CaRequestHandler.REVOKE, TROUPE_KEY_PREFIX + name)
              .getFirst());
    }
    if (local.isEmpty()) {
      throw new CommandFailedException(
          "no S3 key has that name; troupe s3 key list shows the keys");
    }
    return true;
  }
}
