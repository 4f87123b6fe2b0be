package io.troupe.gateway.rpc;

import io.troupe.actors.ask.AsyncResultCombinators;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import java.util.concurrent.CompletionStage;

/** The refusal of a request that the cluster's older nodes would not answer. */
public final class UpgradeRequired {
  private UpgradeRequired() {}

  /** Fails with EOPNOTSUPP. */
  public static <T> CompletionStage<Result<T>> refusal() {
    return refusal(Errno.EOPNOTSUPP);
  }

  public static <T> CompletionStage<Result<T>> refusal(Errno errno) {
    return AsyncResultCombinators.failed(
        errno,
        "some of the registered nodes run an earlier version of Troupe; upgrade all nodes first");
  }
}
