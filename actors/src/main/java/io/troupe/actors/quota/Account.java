package io.troupe.actors.quota;

import io.troupe.actors.fs.Attributes;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/**
 * A quota account: the volume, subtree, user or group that bytes and files are charged to.
 *
 * @param id the unsigned uid or gid, the inode of a subtree's root, or 0 for the volume
 */
public record Account(Kind kind, long id) {
  public static final Account VOLUME = new Account(Kind.VOLUME, 0);

  /** The type of an account. Ordinals are persisted. */
  public enum Kind {
    VOLUME,
    DIRECTORY,
    USER,
    GROUP
  }

  public static Account ofDirectory(long inode) {
    return new Account(Kind.DIRECTORY, inode);
  }

  public static Account ofUser(int uid) {
    return new Account(Kind.USER, Integer.toUnsignedLong(uid));
  }

  public static Account ofGroup(int gid) {
    return new Account(Kind.GROUP, Integer.toUnsignedLong(gid));
  }

  /** Returns all accounts that an inode is charged to. */
  public static List<Account> of(Attributes a) {
    return of(a.uid(), a.gid(), a.trees());
  }

  public static List<Account> of(int uid, int gid, List<Long> trees) {
    List<Account> all = around(trees);
    all.add(ofUser(uid));
    all.add(ofGroup(gid));
    return all;
  }

  /** Returns the accounts of the volume and of the given subtrees. */
  public static List<Account> around(List<Long> trees) {
    List<Account> all = new ArrayList<>(trees.size() + 3);
    all.add(VOLUME);
    trees.forEach(tree -> all.add(ofDirectory(tree)));
    return all;
  }

  @Override
  public String toString() {
    return kind == Kind.VOLUME ? "the volume" : kind.name().toLowerCase(Locale.ROOT) + " " + id;
  }
}
