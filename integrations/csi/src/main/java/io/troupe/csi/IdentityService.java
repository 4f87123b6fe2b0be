package io.troupe.csi;

import io.grpc.stub.StreamObserver;
import io.troupe.csi.protocol.Csi;
import io.troupe.csi.protocol.IdentityGrpc;

/** Tells Kubernetes what the driver is. */
final class IdentityService extends IdentityGrpc.IdentityImplBase {
  private static final int CONTROLLER_SERVICE = 1;
  private static final int ONLINE_EXPANSION = 1;

  private final String version;

  IdentityService(String version) {
    this.version = version;
  }

  @Override
  public void getPluginInfo(Csi.Empty request, StreamObserver<Csi.PluginInfo> reply) {
    CsiCalls.answer(
        reply,
        () ->
            Csi.PluginInfo.newBuilder().setName("csi.troupe.io").setVendorVersion(version).build());
  }

  @Override
  public void getPluginCapabilities(
      Csi.Empty request, StreamObserver<Csi.PluginCapabilities> reply) {
    CsiCalls.answer(
        reply,
        () ->
            Csi.PluginCapabilities.newBuilder()
                .addCapabilities(
                    Csi.PluginCapabilities.Capability.newBuilder()
                        .setService(CsiCalls.type(CONTROLLER_SERVICE)))
                .addCapabilities(
                    Csi.PluginCapabilities.Capability.newBuilder()
                        .setVolumeExpansion(CsiCalls.type(ONLINE_EXPANSION)))
                .build());
  }

  /** The driver is healthy while it answers: a restart would not bring the cluster back. */
  @Override
  public void probe(Csi.Empty request, StreamObserver<Csi.Empty> reply) {
    CsiCalls.answer(reply, Csi.Empty::getDefaultInstance);
  }
}
