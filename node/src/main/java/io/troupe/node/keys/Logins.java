package io.troupe.node.keys;

import io.troupe.actors.access.Grant;
import io.troupe.actors.access.IdMap;
import io.troupe.actors.security.Bearer;
import io.troupe.node.login.UserIds;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** What the key of somebody who has logged in is called, and as whom it acts. */
final class Logins {
  /** The names of these keys begin so, and no others. */
  static final String PREFIX = "user.";

  /** A map has 256 ranges, one of them for the client's group 0. */
  static final int MOST_GROUPS = 255;

  private static final int LONGEST_STEM = 32;
  private static final int HASH_DIGITS = 24;
  private static final int ID_DIGITS = 32;

  private Logins() {}

  /** Each user has another: a name that does not fit gets a second dot, and a hash. */
  static String name(String user) {
    if (user.matches("[A-Za-z0-9_][A-Za-z0-9._-]{0,58}")) {
      return PREFIX + user;
    }
    String stem = user.replaceAll("[^A-Za-z0-9._-]", "_");
    return "%s.%s.%s"
        .formatted(
            PREFIX,
            stem.substring(0, Math.min(stem.length(), LONGEST_STEM)),
            hash(user).substring(0, HASH_DIGITS));
  }

  /**
   * That of all keys of a user until they are withdrawn, so that the ledger does not grow with each
   * login. All offices come to the same one, so a withdrawal at any of them meets the keys of all.
   *
   * @param withdrawn ids that are
   */
  static String id(String name, Set<String> withdrawn) {
    return IntStream.rangeClosed(0, withdrawn.size())
        .mapToObj(turn -> hash(turn + " " + name).substring(0, ID_DIGITS))
        .filter(id -> !withdrawn.contains(id))
        .findFirst()
        .orElseThrow();
  }

  private static String hash(String text) {
    return Token.hash(text.getBytes(StandardCharsets.UTF_8));
  }

  static boolean isOf(Bearer bearer) {
    return bearer.grant().filter(Grant::isLogin).isPresent();
  }

  /** Why nobody may act as that. */
  static Optional<String> whyBarred(UserIds account, long lowestUid) {
    long uid = Integer.toUnsignedLong(account.uid());
    if (uid < lowestUid) {
      return Optional.of(
          "has uid %d, but logins require at least uid %d".formatted(uid, lowestUid));
    }
    if (account.uid() == IdMap.NOBODY || account.uid() == -1) {
      return Optional.of("has the uid of nobody");
    }
    return isGiven(account.gid())
        ? Optional.empty()
        : Optional.of(
            "has the primary group " + account.gid() + ", which is not allowed for logins");
  }

  private static boolean isGiven(int gid) {
    return gid != 0 && gid != -1;
  }

  /** The primary one, then the others as they ascend; never that of root. */
  static List<Integer> groups(UserIds account) {
    return Stream.concat(
            Stream.of(account.gid()), account.groups().stream().sorted(Integer::compareUnsigned))
        .filter(Logins::isGiven)
        .distinct()
        .toList();
  }

  /**
   * The client's own numbers come first, and so are what it is shown: its kernel takes each of the
   * user's groups for the person's own. Java programs act as 0 unless they say otherwise.
   */
  static Grant.Users users(UserIds account, int localUid, int localGid) {
    return new Grant.Users(
        map(localUid, List.of(account.uid())),
        map(localGid, groups(account).stream().limit(MOST_GROUPS).toList()));
  }

  private static IdMap map(int local, List<Integer> ofCluster) {
    List<IdMap.Range> ranges = new ArrayList<>();
    ofCluster.forEach(id -> ranges.add(IdMap.Range.of(local, id)));
    if (local != 0) {
      ranges.add(IdMap.Range.of(0, ofCluster.getFirst()));
    }
    return new IdMap(ranges);
  }

  /** As the ledger has it: without what differs from machine to machine. */
  static Grant.Users noted(UserIds account) {
    return new Grant.Users(
        new IdMap(List.of(IdMap.Range.of(account.uid(), account.uid()))),
        new IdMap(List.of(IdMap.Range.of(account.gid(), account.gid()))));
  }
}
