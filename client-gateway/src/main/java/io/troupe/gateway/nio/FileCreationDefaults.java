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
record FileCreationDefaults(Caller caller, int umask) {
  private static final int ALL_PERMISSIONS = 0777;
  private static final int OWNER_READ = 0400;

  FileCreationDefaults {
    if ((umask & ~ALL_PERMISSIONS) != 0) {
      throw new IllegalArgumentException(
          "the umask must be 0 to 0777, not 0" + Integer.toOctalString(umask));
    }
  }

  /**
   * Returns the mode of a new file or directory.
   *
   * @param defaultMode the permissions to use if the attributes give none
   */
  int mode(int defaultMode, FileAttribute<?>... attributes) {
    int mode = defaultMode;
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
    int bit = OWNER_READ;
    for (PosixFilePermission p : PosixFilePermission.values()) {
      bits |= permissions.contains(p) ? bit : 0;
      bit >>>= 1;
    }
    return bits;
  }

  static Set<PosixFilePermission> permissions(int mode) {
    Set<PosixFilePermission> permissions = EnumSet.noneOf(PosixFilePermission.class);
    int bit = OWNER_READ;
    for (PosixFilePermission p : PosixFilePermission.values()) {
      if ((mode & bit) != 0) {
        permissions.add(p);
      }
      bit >>>= 1;
    }
    return permissions;
  }
}
