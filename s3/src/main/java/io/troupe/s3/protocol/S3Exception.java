package io.troupe.s3.protocol;

import io.troupe.actors.errors.FsException;

/** Ends a request with an error response. */
public final class S3Exception extends RuntimeException {
  private static final long serialVersionUID = 1L;

  private final S3Error error;

  S3Exception(S3Error error, String message) {
    super(message, null, false, false);
    this.error = error;
  }

  /** Translates an error of the volume that has no special meaning for the operation. */
  public static S3Exception of(FsException failure) {
    S3Error error =
        switch (failure.errno()) {
          case EACCES, EPERM, EROFS -> S3Error.ACCESS_DENIED;
          case EDQUOT -> S3Error.QUOTA_EXCEEDED;
          case ENOSPC -> S3Error.INSUFFICIENT_STORAGE;
          case EFBIG -> S3Error.ENTITY_TOO_LARGE;
          case EOPNOTSUPP -> S3Error.NOT_IMPLEMENTED;
          // A concurrent change can remove any inode that a request uses, and a retry then helps.
          case EAGAIN, EBUSY, EIO, ETIMEDOUT, ENOENT, ESTALE, EXDEV -> S3Error.SERVICE_UNAVAILABLE;
          default -> S3Error.INTERNAL_ERROR;
        };
    return error.because(failure.detail().isEmpty() ? failure.errno().words() : failure.detail());
  }

  public S3Error error() {
    return error;
  }

  public String text() {
    return String.valueOf(getMessage());
  }
}
