package io.troupe.actors.quota;

import io.troupe.actors.fs.Attributes;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/**
 * Whose bytes and files are counted.
 *
 * @param id of a user or group, unsigned; the inode of a tree's directory; 0 of the volume
 */
public record Account(Kind kind, long id) {
  public static final Account VOLUME = new Account(Kind.VOLUME, 0);

  /** The place in this list is stored. */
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

  /** All in which an inode counts. */
  public static List<Account> of(Attributes a) {
    return of(a.uid(), a.gid(), a.trees());
  }

  public static List<Account> of(int uid, int gid, List<Long> trees) {
    List<Account> all = around(trees);
    all.add(ofUser(uid));
    all.add(ofGroup(gid));
    return all;
  }

  /** Those of the volume and of these trees. */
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
