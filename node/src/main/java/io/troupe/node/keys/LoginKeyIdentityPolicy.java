package io.troupe.node.keys;

import io.troupe.actors.access.ClientKeyPermissions;
import io.troupe.actors.access.UidGidMap;
import io.troupe.actors.security.CertificateSubject;
import io.troupe.node.login.UserIds;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Determines the name, the id and the user mapping of login keys. */
final class LoginKeyIdentityPolicy {
  /** The name prefix reserved for login keys. */
  static final String PREFIX = "user.";

  /** An id map holds 256 ranges, one of which is used for the client's group 0. */
  static final int MAX_GROUPS = 255;

  private static final int MAX_STEM_LENGTH = 32;
  private static final int HASH_DIGITS = 24;
  private static final int ID_DIGITS = 32;

  private LoginKeyIdentityPolicy() {}

  /**
   * Returns a key name that is unique per user. A user name that is not valid in a key name gets a
   * second dot and a hash.
   */
  static String keyName(String user) {
    if (user.matches("[A-Za-z0-9_][A-Za-z0-9._-]{0,58}")) {
      return PREFIX + user;
    }
    String stem = user.replaceAll("[^A-Za-z0-9._-]", "_");
    return "%s.%s.%s"
        .formatted(
            PREFIX,
            stem.substring(0, Math.min(stem.length(), MAX_STEM_LENGTH)),
            hash(user).substring(0, HASH_DIGITS));
  }

  /**
   * Returns the id that all keys of a user share until they are revoked, so that the registry does
   * not grow with each login. All CA nodes derive the same id, so a revocation on one covers the
   * keys issued by all.
   *
   * @param revokedIds the ids that have been revoked
   */
  static String keyId(String name, Set<String> revokedIds) {
    return IntStream.rangeClosed(0, revokedIds.size())
        .mapToObj(turn -> hash(turn + " " + name).substring(0, ID_DIGITS))
        .filter(id -> !revokedIds.contains(id))
        .findFirst()
        .orElseThrow();
  }

  private static String hash(String text) {
    return JoinToken.hash(text.getBytes(StandardCharsets.UTF_8));
  }

  static boolean isLoginKey(CertificateSubject certificateSubject) {
    return certificateSubject.grant().filter(ClientKeyPermissions::isLogin).isPresent();
  }

  /** Returns why this account may not log in, or empty if it may. */
  static Optional<String> refusalReason(UserIds account, long lowestUid) {
    long uid = Integer.toUnsignedLong(account.uid());
    if (uid < lowestUid) {
      return Optional.of(
          "has uid %d, but logins require at least uid %d".formatted(uid, lowestUid));
    }
    if (account.uid() == UidGidMap.NOBODY || account.uid() == -1) {
      return Optional.of("has the uid of nobody");
    }
    return isAllowedGroup(account.gid())
        ? Optional.empty()
        : Optional.of(
            "has the primary group " + account.gid() + ", which is not allowed for logins");
  }

  private static boolean isAllowedGroup(int gid) {
    return gid != 0 && gid != -1;
  }

  /** Returns the primary group, then the others in ascending order, excluding root's group. */
  static List<Integer> groups(UserIds account) {
    return Stream.concat(
            Stream.of(account.gid()), account.groups().stream().sorted(Integer::compareUnsigned))
        .filter(LoginKeyIdentityPolicy::isAllowedGroup)
        .distinct()
        .toList();
  }

  /**
   * Maps local ids to the account. The caller's ids come first and are thus the ones displayed, so
   * its kernel treats each of the user's groups as the caller's own. Id 0 is mapped too, because
   * Java programs act as 0 by default.
   */
  static ClientKeyPermissions.Users idMapping(UserIds account, int localUid, int localGid) {
    return new ClientKeyPermissions.Users(
        map(localUid, List.of(account.uid())),
        map(localGid, groups(account).stream().limit(MAX_GROUPS).toList()));
  }

  private static UidGidMap map(int local, List<Integer> clusterIds) {
    List<UidGidMap.Range> ranges = new ArrayList<>();
    clusterIds.forEach(id -> ranges.add(UidGidMap.Range.of(local, id)));
    if (local != 0) {
      ranges.add(UidGidMap.Range.of(0, clusterIds.getFirst()));
    }
    return new UidGidMap(ranges);
  }

  /** Returns the mapping for the key registry, without the machine-specific local ids. */
  static ClientKeyPermissions.Users recordedMapping(UserIds account) {
    return new ClientKeyPermissions.Users(
        new UidGidMap(List.of(UidGidMap.Range.of(account.uid(), account.uid()))),
        new UidGidMap(List.of(UidGidMap.Range.of(account.gid(), account.gid()))));
  }
}
