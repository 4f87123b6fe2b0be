package io.troupe.node.keys;

import io.troupe.actors.access.Grant;
import io.troupe.actors.directory.Protocol;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.security.Bearer;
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
public final class Registrar {

  private final Authority authority;
  private final Ledger ledger;
  private final Clerk.Members members;
  private final LoginSettings settings;
  private final Function<String, Optional<VolumeId>> volumes;

  /**
   * Creates an issuer.
   *
   * @param volumes looks up a volume by name
   */
  public Registrar(
      Authority authority,
      Ledger ledger,
      Clerk.Members members,
      LoginSettings settings,
      Function<String, Optional<VolumeId>> volumes) {
    this.authority = authority;
    this.ledger = ledger;
    this.members = members;
    this.settings = settings;
    this.volumes = volumes;
  }

  /** Returns a certificate chain for a machine on which the user has the given uid and gid. */
  List<X509Certificate> certify(
      String user, UserIds account, int localUid, int localGid, PublicKey key, Instant now)
      throws Refusal {
    if (members.protocol() < Protocol.GRANTS) {
      // An older node would mistake the key for an externally issued one, and trust it fully.
      throw new Refusal(
          "the cluster has not started yet, or some of its nodes run an earlier version of"
              + " Troupe");
    }
    Optional<String> barred = Logins.whyBarred(account, settings.lowestUid());
    if (barred.isPresent()) {
      throw new Refusal(user + " " + barred.get());
    }
    Optional<Grant.Place> place = place();
    Grant grant =
        new Grant(true, place, Optional.of(Logins.users(account, localUid, localGid)), true);
    String name = Logins.name(user);
    String id = note(name, new Grant(true, place, Optional.of(Logins.noted(account)), true));
    return authority.certify(
        new Bearer(name, Set.of(), id, Optional.of(grant)), key, now, settings.lifetime());
  }

  private Optional<Grant.Place> place() throws Refusal {
    if (settings.volume().isEmpty()) {
      return Optional.empty();
    }
    String name = settings.volume().get();
    VolumeId id =
        volumes
            .apply(name)
            .orElseThrow(
                () ->
                    new Refusal(
                        "logins are restricted to the volume " + name + ", which does not exist"));
    return Optional.of(Grant.Place.called(name, id, FileId.ROOT_INODE));
  }

  /**
   * Records the key and returns its id. This precedes issuing it, because an unrecorded key could
   * not be revoked.
   */
  private synchronized String note(String name, Grant grant) throws Refusal {
    List<Bearer> known = ledger.called(name);
    if (!known.stream().allMatch(Logins::isOf)) {
      throw new Refusal(
          "a client machine has a key named %1$s: free the name with troupe key revoke %1$s"
              .formatted(name));
    }
    String id = Logins.id(name, ledger.withdrawnIds());
    if (known.stream().noneMatch(bearer -> bearer.id().equals(id))) {
      try {
        ledger.issued(new Bearer(name, Set.of(), id, Optional.of(grant)));
      } catch (IOException e) {
        throw new Refusal(
            "the node cannot record the key; see its log",
            "cannot store the list of issued keys: " + e);
      }
    }
    return id;
  }
}
