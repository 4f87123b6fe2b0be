package io.troupe.fuse.protocol;

/** The feature flags that kernel and server negotiate in INIT. */
public final class FuseInitFlags {
  public static final long ASYNC_READ = 1L;
  public static final long POSIX_LOCKS = 1L << 1;
  public static final long ATOMIC_O_TRUNC = 1L << 3;
  public static final long EXPORT_SUPPORT = 1L << 4;
  public static final long BIG_WRITES = 1L << 5;

  /** The server applies the umask, unless the directory has a default ACL. */
  public static final long DONT_MASK = 1L << 6;

  public static final long FLOCK_LOCKS = 1L << 10;
  public static final long AUTO_INVAL_DATA = 1L << 12;
  public static final long DO_READDIRPLUS = 1L << 13;
  public static final long READDIRPLUS_AUTO = 1L << 14;
  public static final long ASYNC_DIO = 1L << 15;
  public static final long PARALLEL_DIROPS = 1L << 18;

  /** The kernel fetches and enforces ACLs. */
  public static final long POSIX_ACL = 1L << 20;

  public static final long ABORT_ERROR = 1L << 21;
  public static final long MAX_PAGES = 1L << 22;
  public static final long CACHE_SYMLINKS = 1L << 23;
  public static final long HANDLE_KILLPRIV_V2 = 1L << 28;
  public static final long SETXATTR_EXT = 1L << 29;
  public static final long INIT_EXT = 1L << 30;

  /** Handles with {@link FuseOpenReply#DIRECT_IO} allow shared mappings. From Linux 6.6. */
  public static final long DIRECT_IO_ALLOW_MMAP = 1L << 36;

  /** The kernel can resend unanswered requests. Only offered, never requested. From Linux 6.9. */
  public static final long HAS_RESEND = 1L << 39;

  /** The kernel sends SYNCFS to a privileged server of any mount type. From FUSE 7.47. */
  public static final long HAS_SYNCFS = 1L << 44;

  private FuseInitFlags() {}
}
