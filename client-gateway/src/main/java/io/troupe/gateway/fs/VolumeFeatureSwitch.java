package io.troupe.gateway.fs;

import static io.troupe.actors.ask.AsyncResultCombinators.failed;

import io.troupe.actors.directory.DirServiceCommand;
import io.troupe.actors.directory.ProtocolVersions;
import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.volume.VolumeFeature;
import io.troupe.gateway.rpc.ClusterRpcClient;
import java.util.concurrent.CompletionStage;

/** Enables and disables the optional features of a volume. */
public final class VolumeFeatureSwitch {
  private VolumeFeatureSwitch() {}

  /** See {@link DirServiceCommand.ChangeFeature}. */
  public static CompletionStage<Result<Done>> change(
      ClusterRpcClient cluster, String volume, VolumeFeature feature, boolean isOn) {
    return cluster.view().protocol() < ProtocolVersions.GRANTS
        ? unsupportedByCluster()
        : cluster.askDirectory(r -> new DirServiceCommand.ChangeFeature(volume, feature, isOn, r));
  }

  /** Returns the error for a request that older nodes would not answer. */
  static <T> CompletionStage<Result<T>> unsupportedByCluster() {
    return failed(
        Errno.EOPNOTSUPP,
        "some of the registered nodes run an earlier version of Troupe; upgrade all nodes first");
  }
}
