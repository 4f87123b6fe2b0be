package io.troupe.actors.errors;

/**
 * The error numbers of Linux that Troupe answers with, values as in {@code
 * include/uapi/asm-generic/errno-base.h} and {@code errno.h}.
 */
public enum Errno {
  EPERM(1, "operation not permitted"),
  ENOENT(2, "no such file or directory"),
  EINTR(4, "interrupted"),
  EIO(5, "input/output error"),
  ENXIO(6, "no such device or address"),
  EBADF(9, "bad file descriptor"),
  EAGAIN(11, "try again later"),
  EACCES(13, "permission denied"),
  EBUSY(16, "in use"),
  EEXIST(17, "exists already"),
  EXDEV(18, "on another file system"),
  ENOTDIR(20, "not a directory"),
  EISDIR(21, "is a directory"),
  EINVAL(22, "invalid argument"),
  EFBIG(27, "file too large"),
  ENOSPC(28, "no space left"),
  EROFS(30, "read-only"),
  EMLINK(31, "too many links"),
  ERANGE(34, "result too large"),
  ENAMETOOLONG(36, "name too long"),
  ENOSYS(38, "not implemented"),
  ENOTEMPTY(39, "directory not empty"),
  ENODATA(61, "no such attribute"),
  EOPNOTSUPP(95, "not supported"),
  ETIMEDOUT(110, "no answer in time"),
  ESTALE(116, "the file is gone"),
  EDQUOT(122, "quota exceeded"),
  E2BIG(7, "argument too long"),
  EDEADLK(35, "deadlock avoided"),
  ENOLCK(37, "no locks available"),

  /**
   * Another OSD of the set is to serve the request. Used only on object streams, since not every
   * node knows it.
   */
  EREMCHG(78, "served elsewhere"),

  /**
   * Redirects a read to another OSD that has the data. Used only on object streams, for clients
   * that accept redirects.
   */
  EREMOTE(66, "redirected to another replica");

  private final int code;
  private final String words;

  Errno(int code, String words) {
    this.code = code;
    this.words = words;
  }

  /** The positive error number, as {@code errno} would hold it. */
  public int code() {
    return code;
  }

  /** Returns a human-readable description. */
  public String words() {
    return words;
  }

  private static final Errno[] BY_CODE = new Errno[128];

  static {
    for (Errno e : values()) {
      BY_CODE[e.code] = e;
    }
  }

  /** Returns the error with the given number, or {@link #EIO} if the number is unknown. */
  public static Errno ofCode(int code) {
    Errno e = code > 0 && code < BY_CODE.length ? BY_CODE[code] : null;
    return e == null ? EIO : e;
  }
}
