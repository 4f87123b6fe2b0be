package io.troupe.actors.metrics;

import io.troupe.actors.errors.Errno;

/** The results of an operation, grouped by who has to react. */
public enum OperationOutcomeCategory {
  OK,
  /** An ordinary answer to the calling program, such as ENOENT or EEXIST. */
  REJECTED,
  OVER_QUOTA,
  NO_SPACE,
  /** The client repeats the request, for example at another master. */
  RETRY,
  /** A failure of the cluster. */
  ERROR;

  public static OperationOutcomeCategory of(Errno errno) {
    return switch (errno) {
      case EDQUOT -> OVER_QUOTA;
      case ENOSPC -> NO_SPACE;
      case EAGAIN, EBUSY, EREMCHG, EREMOTE -> RETRY;
      case EIO, ETIMEDOUT -> ERROR;
      default -> REJECTED;
    };
  }
}
