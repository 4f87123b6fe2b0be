package io.troupe.node.keys;

import io.troupe.actors.access.ClientKeyPermissions;
import io.troupe.actors.directory.ClusterFeature;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.security.CertificateSubject;
import io.troupe.node.login.LoginSettings;
import io.troupe.node.login.UserIds;
import java.io.IOException;
import java.security.PublicKey;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;

/** Issues keys to authenticated users. Thread-safe. */
public final class LoginKeyIssuer {

  private final CertificateAuthority authority;
  private final IssuedKeyRegistry issuedKeyRegistry;
  private final CaRequestHandler.ClusterPeers clusterPeers;
  private final LoginSettings settings;
  private final Function<String, Optional<VolumeId>> volumes;

  /**
   * Creates an issuer.
   *
   * @param volumes looks up a volume by name
   */
  public LoginKeyIssuer(
      CertificateAuthority authority,
      IssuedKeyRegistry issuedKeyRegistry,
      CaRequestHandler.ClusterPeers clusterPeers,
      LoginSettings settings,
      Function<String, Optional<VolumeId>> volumes) {
    this.authority = authority;
    this.issuedKeyRegistry = issuedKeyRegistry;
    this.clusterPeers = clusterPeers;
    this.settings = settings;
    this.volumes = volumes;
  }

  /** Returns a certificate chain for a machine on which the user has the given uid and gid. */
  List<X509Certificate> certify(
      String user, UserIds account, int localUid, int localGid, PublicKey key, Instant now)
      throws LoginRefusedException {
    if (!ClusterFeature.ACCESS_CONTROL.isEnabled(clusterPeers.protocol())) {
      // An older node would mistake the key for an externally issued one, and trust it fully.
      throw new LoginRefusedException(
          "the cluster has not started yet, or some of its nodes run an earlier version of"
              + " Troupe");
    }
    Optional<String> refusal = LoginKeyIdentityPolicy.refusalReason(account, settings.lowestUid());
    if (refusal.isPresent()) {
      throw new LoginRefusedException(user + " " + refusal.get());
    }
    Optional<ClientKeyPermissions.Place> place = volumeRestriction();
    ClientKeyPermissions grant =
        new ClientKeyPermissions(
            true,
            place,
            Optional.of(LoginKeyIdentityPolicy.idMapping(account, localUid, localGid)),
            true);
    String name = LoginKeyIdentityPolicy.keyName(user);
    String id =
        recordKey(
            name,
            new ClientKeyPermissions(
                true, place, Optional.of(LoginKeyIdentityPolicy.recordedMapping(account)), true));
    return authority.certify(
        new CertificateSubject(name, Set.of(), id, Optional.of(grant)),
        key,
        now,
        settings.lifetime());
  }

  private Optional<ClientKeyPermissions.Place> volumeRestriction() throws LoginRefusedException {
    if (settings.volume().isEmpty()) {
      return Optional.empty();
    }
    String name = settings.volume().get();
    VolumeId id =
        volumes
            .apply(name)
            .orElseThrow(
                () ->
                    new LoginRefusedException(
                        "logins are restricted to the volume " + name + ", which does not exist"));
    return Optional.of(ClientKeyPermissions.Place.called(name, id, FileId.ROOT_INODE));
  }

  /**
   * Records the key and returns its id. This precedes issuing it, because an unrecorded key could
   * not be revoked.
   */
  private synchronized String recordKey(String name, ClientKeyPermissions grant)
      throws LoginRefusedException {
    List<CertificateSubject> known = issuedKeyRegistry.activeKeysNamed(name);
    if (!known.stream().allMatch(LoginKeyIdentityPolicy::isLoginKey)) {
      throw new LoginRefusedException(
          "a client machine has a key named %1$s: free the name with troupe key revoke %1$s"
              .formatted(name));
    }
    String id = LoginKeyIdentityPolicy.keyId(name, issuedKeyRegistry.revokedIds());
    if (known.stream().noneMatch(certificateSubject -> certificateSubject.id().equals(id))) {
      try {
        issuedKeyRegistry.recordIssued(
            new CertificateSubject(name, Set.of(), id, Optional.of(grant)));
      } catch (IOException e) {
        throw new LoginRefusedException(
            "the node cannot record the key; see its log",
            "cannot store the list of issued keys: " + e);
      }
    }
    return id;
  }
}
