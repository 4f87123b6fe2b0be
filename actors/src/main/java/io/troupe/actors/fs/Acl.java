package io.troupe.actors.fs;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.IntPredicate;
import java.util.function.IntUnaryOperator;
import java.util.stream.IntStream;

/**
 * A POSIX access control list, see acl(5). It is stored in one of two extended attributes, in the
 * kernel's little-endian format ({@code posix_acl_xattr.h}).
 *
 * <pre>
 *   | version 2 (u32) | each entry: tag (u16) | permissions (u16) | user or group (u32) |
 * </pre>
 *
 * <p>An inode's access ACL and its mode must agree, so a change to one also changes the other.
 */
public record Acl(List<Entry> entries) {
  /** The attribute that holds an inode's access ACL. */
  public static final Name ACCESS = Name.of("system.posix_acl_access");

  /** The attribute that holds a directory's default ACL, which new inodes inherit. */
  public static final Name DEFAULT = Name.of("system.posix_acl_default");

  private static final int VERSION = 2;
  private static final int VERSION_BYTES = 4;
  private static final int ENTRY_BYTES = 8;

  /** The kernel reads at most one page of entries. */
  private static final int MAX_ENTRIES = 511;

  private static final int OWNER = 0x01;
  private static final int USER = 0x02;
  private static final int GROUP = 0x04;
  private static final int NAMED_GROUP = 0x08;
  private static final int MASK = 0x10;
  private static final int OTHERS = 0x20;

  private static final int RWX = 7;
  private static final int OWNER_BITS = 0700;
  private static final int GROUP_BITS = 0070;
  private static final int OTHER_BITS = 0007;
  private static final int ALL_BITS = 0777;

  /**
   * One line of getfacl(1) output.
   *
   * @param id the named user or group; unused for other tags
   */
  public record Entry(int tag, int permissions, int id) {
    private Entry with(int other) {
      return new Entry(tag, other & RWX, id);
    }
  }

  /** An ACL and the matching mode. The ACL is empty if the mode alone expresses it. */
  public record AclAndMode(Optional<Acl> acl, int mode) {}

  public Acl {
    entries = List.copyOf(entries);
  }

  public static boolean isAclXattr(Name name) {
    return name.equals(ACCESS) || name.equals(DEFAULT);
  }

  /** Decodes an attribute value; empty if it is not a valid ACL. */
  public static Optional<Acl> decode(byte[] value) {
    ByteBuffer in = ByteBuffer.wrap(value).order(ByteOrder.LITTLE_ENDIAN);
    if (value.length < VERSION_BYTES
        || (value.length - VERSION_BYTES) % ENTRY_BYTES != 0
        || in.getInt() != VERSION) {
      return Optional.empty();
    }
    List<Entry> entries = new ArrayList<>();
    while (in.hasRemaining()) {
      entries.add(
          new Entry(
              Short.toUnsignedInt(in.getShort()), Short.toUnsignedInt(in.getShort()), in.getInt()));
    }
    return Optional.of(new Acl(entries)).filter(Acl::isValid);
  }

  public byte[] encode() {
    ByteBuffer out =
        ByteBuffer.allocate(VERSION_BYTES + entries.size() * ENTRY_BYTES)
            .order(ByteOrder.LITTLE_ENDIAN)
            .putInt(VERSION);
    for (Entry e : entries) {
      out.putShort((short) e.tag()).putShort((short) e.permissions()).putInt(e.id());
    }
    return out.array();
  }

  /**
   * Checks that entries are sorted by tag, that owner, group and others occur once, and that named
   * entries come with a mask.
   */
  private boolean isValid() {
    if (entries.size() > MAX_ENTRIES) {
      return false;
    }
    int last = 0;
    int seen = 0;
    for (Entry e : entries) {
      boolean mayRepeat = e.tag() == USER || e.tag() == NAMED_GROUP;
      if (Integer.bitCount(e.tag()) != 1
          || e.tag() > OTHERS
          || e.tag() < last
          || (e.tag() == last && !mayRepeat)
          || (e.permissions() & ~RWX) != 0) {
        return false;
      }
      last = e.tag();
      seen |= e.tag();
    }
    int needed = OWNER | GROUP | OTHERS;
    return (seen & needed) == needed && ((seen & (USER | NAMED_GROUP)) == 0 || hasMask());
  }

  private boolean hasMask() {
    for (Entry e : entries) {
      if (e.tag() == MASK) {
        return true;
      }
    }
    return false;
  }

  /** Returns the tag that the mode's group bits correspond to: the mask if there is one. */
  private int tagOfGroupBits() {
    return hasMask() ? MASK : GROUP;
  }

  /** Returns this ACL after a chmod to the given mode. */
  public Acl withMode(int mode) {
    return applyMode(mode, 0);
  }

  /**
   * Applies a mode. The bits in {@code retainedBits} are granted only if the entry already has
   * them.
   */
  private Acl applyMode(int mode, int retainedBits) {
    int ofGroup = tagOfGroupBits();
    return new Acl(
        entries.stream()
            .map(
                e ->
                    e.tag() == OWNER
                        ? e.with(mode >> 6 & (e.permissions() | ~retainedBits))
                        : e.tag() == ofGroup
                            ? e.with(mode >> 3 & (e.permissions() | ~retainedBits))
                            : e.tag() == OTHERS
                                ? e.with(mode & (e.permissions() | ~retainedBits))
                                : e)
            .toList());
  }

  /** Returns the ACL and mode of an inode created with the given mode under this default ACL. */
  public AclAndMode inherit(int mode) {
    return applyMode(mode, RWX).deriveMode(mode);
  }

  /** Returns this access ACL together with the mode updated to match it. */
  public AclAndMode deriveMode(int mode) {
    int ofGroup = tagOfGroupBits();
    int bits = 0;
    for (Entry e : entries) {
      bits |=
          e.tag() == OWNER
              ? e.permissions() << 6 & OWNER_BITS
              : e.tag() == ofGroup
                  ? e.permissions() << 3 & GROUP_BITS
                  : e.tag() == OTHERS ? e.permissions() & OTHER_BITS : 0;
    }
    return new AclAndMode(
        hasMask() ? Optional.of(this) : Optional.empty(), (mode & ~ALL_BITS) | bits);
  }

  /**
   * Whether a named-user or group entry grants all the permissions to one of the given users or
   * groups.
   *
   * @param group the inode's group
   */
  public boolean grants(int permissions, IntPredicate users, IntPredicate groups, int group) {
    int mask =
        entries.stream()
            .filter(e -> e.tag() == MASK)
            .mapToInt(Entry::permissions)
            .findAny()
            .orElse(RWX);
    return entries.stream()
        .filter(e -> (e.permissions() & mask & permissions) == permissions)
        .anyMatch(
            e ->
                (e.tag() == USER && users.test(e.id()))
                    || (e.tag() == GROUP && groups.test(group))
                    || (e.tag() == NAMED_GROUP && groups.test(e.id())));
  }

  /** Returns the ACL that is equivalent to a mode. */
  public static Acl ofMode(int mode) {
    return new Acl(List.of(new Entry(OWNER, 0, 0), new Entry(GROUP, 0, 0), new Entry(OTHERS, 0, 0)))
        .withMode(mode);
  }

  /**
   * Runs the access check algorithm of acl(5) for an unprivileged user. Unlike {@link #grants}, an
   * entry that matches the user can also deny what others may do.
   */
  public boolean permits(int permissions, int user, IntPredicate groups, Attributes inode) {
    if (user == inode.uid()) {
      return (inode.mode() >> 6 & permissions) == permissions;
    }
    if (entries.stream().anyMatch(e -> e.tag() == USER && e.id() == user)) {
      return grants(permissions, other -> other == user, group -> false, inode.gid());
    }
    boolean isInAnyGroup =
        groups.test(inode.gid())
            || entries.stream().anyMatch(e -> e.tag() == NAMED_GROUP && groups.test(e.id()));
    return isInAnyGroup
        ? grants(permissions, other -> false, groups, inode.gid())
        : (inode.mode() & permissions) == permissions;
  }

  /** Whether {@link #permits} holds, whatever further groups the user has besides the given one. */
  public boolean permitsWithAnyGroups(int permissions, int user, int group, Attributes inode) {
    return IntStream.concat(
            IntStream.of(group, inode.gid()),
            entries.stream().filter(e -> e.tag() == NAMED_GROUP).mapToInt(Entry::id))
        .allMatch(further -> permits(permissions, user, g -> g == group || g == further, inode));
  }

  /** Returns a copy with the ids of named users and groups translated. */
  public Acl mapIds(IntUnaryOperator users, IntUnaryOperator groups) {
    return new Acl(
        entries.stream()
            .map(
                e ->
                    e.tag() == USER || e.tag() == NAMED_GROUP
                        ? new Entry(
                            e.tag(),
                            e.permissions(),
                            (e.tag() == USER ? users : groups).applyAsInt(e.id()))
                        : e)
            .toList());
  }
}
