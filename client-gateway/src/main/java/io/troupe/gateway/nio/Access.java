package io.troupe.gateway.nio;

import io.troupe.actors.fs.Caller;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFilePermission;
import java.util.EnumSet;
import java.util.Set;

/**
 * The owner and umask of new files.
 *
 * @param umask the permission bits that are cleared at creation
 */
record Access(Caller caller, int umask) {
  private static final int ALL = 0777;
  private static final int HIGHEST = 0400;

  Access {
    if ((umask & ~ALL) != 0) {
      throw new IllegalArgumentException(
          "a umask is 0 to 0777, not 0" + Integer.toOctalString(umask));
    }
  }

  /**
   * Returns the mode of a new file or directory.
   *
   * @param usual the permissions to use if the attributes give none
   */
  int mode(int usual, FileAttribute<?>... attributes) {
    int mode = usual;
    for (FileAttribute<?> a : attributes) {
      if (!a.name().equals("posix:permissions") || !(a.value() instanceof Set<?> permissions)) {
        throw new UnsupportedOperationException("'" + a.name() + "' cannot be set at creation");
      }
      mode = bits(permissions);
    }
    return mode & ~umask;
  }

  /**
   * Converts permissions to {@code st_mode} bits. The enum lists them from the highest bit down.
   */
  static int bits(Set<?> permissions) {
    int bits = 0;
    int bit = HIGHEST;
    for (PosixFilePermission p : PosixFilePermission.values()) {
      bits |= permissions.contains(p) ? bit : 0;
      bit >>>= 1;
    }
    return bits;
  }

  static Set<PosixFilePermission> permissions(int mode) {
    Set<PosixFilePermission> permissions = EnumSet.noneOf(PosixFilePermission.class);
    int bit = HIGHEST;
    for (PosixFilePermission p : PosixFilePermission.values()) {
      if ((mode & bit) != 0) {
        permissions.add(p);
      }
      bit >>>= 1;
    }
    return permissions;
  }
}
