package io.troupe.mrc.placement;

import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.Name;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.OptionalInt;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The names of {@code lost+found} directories and their entries. A partition can set files aside
 * only in its own directories, so a directory named {@code lost+found.N} is placed in partition N.
 */
public final class LostAndFoundNames {
  public static final Name LOCAL = Name.of("lost+found");

  /** The subdirectory that only root can enter. */
  public static final Name QUARANTINE = Name.of("quarantine");

  private static final Pattern OF_PARTITION =
      Pattern.compile("lost\\+found\\.([0-9]{1,4})(~[0-9]+)?");

  /** Leaves room for the suffix of an {@link #alternative}. */
  private static final int MAX_ENTRY_BYTES = Name.MAX_BYTES - 11;

  private static final int SEARCH_FOR_ALL = 0111;

  private LostAndFoundNames() {}

  public static Name ofPartition(int partition) {
    return Name.of(LOCAL + "." + partition);
  }

  /** Returns the partition that a new directory's name asks for, if any. */
  public static OptionalInt partitionOf(Name name) {
    Matcher matcher = OF_PARTITION.matcher(name.toString());
    return matcher.matches()
        ? OptionalInt.of(Integer.parseInt(matcher.group(1)))
        : OptionalInt.empty();
  }

  /**
   * Whether an existing inode can serve as the {@code lost+found} of its parent. A copy of ext4's
   * cannot, since only root can enter it.
   */
  public static boolean isUsable(Attributes existing, Attributes parent) {
    return existing.isDirectory()
        && (existing.uid() == 0 || existing.uid() == parent.uid())
        && (existing.mode() & SEARCH_FOR_ALL) == SEARCH_FOR_ALL;
  }

  /** Returns the name under which an inode is set aside: its number and its intended name. */
  public static Name ofEntry(long inode, Name intended) {
    byte[] whole = concat(ascii(inode + "-"), intended.bytes());
    return Name.of(Arrays.copyOf(whole, Math.min(whole.length, MAX_ENTRY_BYTES)));
  }

  /** Returns the name to try after {@code taken} earlier ones were taken. */
  public static Name alternative(Name name, int taken) {
    return taken == 0 ? name : Name.of(concat(name.bytes(), ascii("~" + taken)));
  }

  private static byte[] ascii(String text) {
    return text.getBytes(StandardCharsets.US_ASCII);
  }

  private static byte[] concat(byte[] first, byte[] second) {
    byte[] both = Arrays.copyOf(first, first.length + second.length);
    System.arraycopy(second, 0, both, first.length, second.length);
    return both;
  }
}
