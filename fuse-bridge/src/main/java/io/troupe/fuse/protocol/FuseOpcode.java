package io.troupe.fuse.protocol;

/** Numbers of the operations, {@code enum fuse_opcode}. */
public final class FuseOpcode {
  public static final int LOOKUP = 1;
  public static final int FORGET = 2;
  public static final int GETATTR = 3;
  public static final int SETATTR = 4;
  public static final int READLINK = 5;
  public static final int SYMLINK = 6;
  public static final int MKNOD = 8;
  public static final int MKDIR = 9;
  public static final int UNLINK = 10;
  public static final int RMDIR = 11;
  public static final int RENAME = 12;
  public static final int LINK = 13;
  public static final int OPEN = 14;
  public static final int READ = 15;
  public static final int WRITE = 16;
  public static final int STATFS = 17;
  public static final int RELEASE = 18;
  public static final int FSYNC = 20;
  public static final int SETXATTR = 21;
  public static final int GETXATTR = 22;
  public static final int LISTXATTR = 23;
  public static final int REMOVEXATTR = 24;
  public static final int FLUSH = 25;
  public static final int INIT = 26;
  public static final int OPENDIR = 27;
  public static final int READDIR = 28;
  public static final int RELEASEDIR = 29;
  public static final int FSYNCDIR = 30;
  public static final int GETLK = 31;
  public static final int SETLK = 32;
  public static final int SETLKW = 33;
  public static final int ACCESS = 34;
  public static final int CREATE = 35;
  public static final int INTERRUPT = 36;
  public static final int DESTROY = 38;
  public static final int BATCH_FORGET = 42;
  public static final int FALLOCATE = 43;
  public static final int READDIRPLUS = 44;
  public static final int RENAME2 = 45;
  public static final int LSEEK = 46;
  public static final int COPY_FILE_RANGE = 47;
  public static final int SYNCFS = 50;
  public static final int TMPFILE = 51;
  public static final int STATX = 52;

  /** Greater than every opcode of current kernels, except those of CUSE. */
  public static final int LIMIT = 64;

  private FuseOpcode() {}

  /** The name of an operation, for logs. */
  public static String name(int opcode) {
    return switch (opcode) {
      case LOOKUP -> "lookup";
      case FORGET -> "forget";
      case GETATTR -> "getattr";
      case SETATTR -> "setattr";
      case READLINK -> "readlink";
      case SYMLINK -> "symlink";
      case MKNOD -> "mknod";
      case MKDIR -> "mkdir";
      case UNLINK -> "unlink";
      case RMDIR -> "rmdir";
      case RENAME -> "rename";
      case LINK -> "link";
      case OPEN -> "open";
      case READ -> "read";
      case WRITE -> "write";
      case STATFS -> "statfs";
      case RELEASE -> "release";
      case FSYNC -> "fsync";
      case SETXATTR -> "setxattr";
      case GETXATTR -> "getxattr";
      case LISTXATTR -> "listxattr";
      case REMOVEXATTR -> "removexattr";
      case FLUSH -> "flush";
      case INIT -> "init";
      case OPENDIR -> "opendir";
      case READDIR -> "readdir";
      case RELEASEDIR -> "releasedir";
      case FSYNCDIR -> "fsyncdir";
      case GETLK -> "getlk";
      case SETLK -> "setlk";
      case SETLKW -> "setlkw";
      case ACCESS -> "access";
      case CREATE -> "create";
      case INTERRUPT -> "interrupt";
      case DESTROY -> "destroy";
      case BATCH_FORGET -> "batch_forget";
      case FALLOCATE -> "fallocate";
      case READDIRPLUS -> "readdirplus";
      case RENAME2 -> "rename2";
      case LSEEK -> "lseek";
      case COPY_FILE_RANGE -> "copy_file_range";
      case SYNCFS -> "syncfs";
      case TMPFILE -> "tmpfile";
      case STATX -> "statx";
      default -> Integer.toString(opcode);
    };
  }

  /**
   * Whether the operation needs an existing name, so that ENOENT can refer to that name. All others
   * address inodes by number or create an entry.
   */
  public static boolean needsExistingEntry(int opcode) {
    return switch (opcode) {
      case LOOKUP, UNLINK, RMDIR, RENAME, RENAME2 -> true;
      default -> false;
    };
  }

  /** Whether the kernel expects no reply. */
  public static boolean hasNoReply(int opcode) {
    return opcode == FORGET || opcode == BATCH_FORGET || opcode == INTERRUPT;
  }
}
