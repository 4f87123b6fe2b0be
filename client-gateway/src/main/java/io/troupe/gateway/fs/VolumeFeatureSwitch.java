package io.troupe.gateway.fs;

import io.troupe.actors.directory.ClusterFeature;
import io.troupe.actors.directory.DirServiceCommand;
import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Result;
import io.troupe.actors.volume.VolumeFeature;
import io.troupe.gateway.rpc.ClusterRpcClient;
import io.troupe.gateway.rpc.UpgradeRequired;
import java.util.concurrent.CompletionStage;

/** Enables and disables the optional features of a volume. */
public final class VolumeFeatureSwitch {
  private VolumeFeatureSwitch() {}

  /** See {@link DirServiceCommand.ChangeFeature}. */
  public static CompletionStage<Result<Done>> change(
      ClusterRpcClient cluster, String volume, VolumeFeature feature, boolean isOn) {
    return !ClusterFeature.ACCESS_CONTROL.isEnabled(cluster.view())
        ? UpgradeRequired.refusal()
        : cluster.askDirectory(r -> new DirServiceCommand.ChangeFeature(volume, feature, isOn, r));
  }
}
