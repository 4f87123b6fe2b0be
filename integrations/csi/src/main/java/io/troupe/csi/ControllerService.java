package io.troupe.csi;

import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import io.troupe.csi.protocol.ControllerGrpc;
import io.troupe.csi.protocol.Csi;
import io.troupe.gateway.client.TroupeVolume;
import java.util.List;
import java.util.Optional;

/** Creates, expands and deletes claims. */
final class ControllerService extends ControllerGrpc.ControllerImplBase {
  private static final int CREATE_DELETE_VOLUME = 1;
  private static final int EXPAND_VOLUME = 9;
  private static final String VOLUME_PARAMETER = "volume";

  private final List<TroupeVolume> volumes;
  private final CsiCalls calls = new CsiCalls();

  ControllerService(List<TroupeVolume> volumes) {
    this.volumes = List.copyOf(volumes);
  }

  @Override
  public void controllerGetCapabilities(
      Csi.Empty request, StreamObserver<Csi.ServiceCapabilities> reply) {
    CsiCalls.answer(reply, () -> CsiCalls.capabilities(CREATE_DELETE_VOLUME, EXPAND_VOLUME));
  }

  private ClaimDirectory directoryOf(ClaimId id) {
    return volumes.stream()
        .filter(volume -> volume.name().equals(id.volume()))
        .findFirst()
        .map(volume -> new ClaimDirectory(volume, id))
        .orElseThrow(
            () ->
                Status.INVALID_ARGUMENT
                    .withDescription(
                        "the driver does not serve volume "
                            + id.volume()
                            + "; add it to the chart's volumes")
                    .asRuntimeException());
  }

  private ClaimDirectory existing(String text) throws InterruptedException {
    Optional<ClaimDirectory> directory =
        ClaimId.parse(CsiCalls.required(text, "the volume id")).map(this::directoryOf);
    CsiCalls.require(
        directory.isPresent() && directory.get().exists(),
        Status.NOT_FOUND,
        "there is no claim " + text);
    return directory.orElseThrow();
  }

  private static long bytesOf(Csi.CapacityRange range) {
    CsiCalls.require(
        range.getRequiredBytes() >= 0
            && (range.getLimitBytes() == 0 || range.getLimitBytes() >= range.getRequiredBytes()),
        Status.OUT_OF_RANGE,
        "the capacity is negative, or above its limit");
    return range.getRequiredBytes() > 0 ? range.getRequiredBytes() : range.getLimitBytes();
  }

  private static Optional<String> objection(List<Csi.VolumeCapability> capabilities) {
    CsiCalls.require(
        !capabilities.isEmpty(), Status.INVALID_ARGUMENT, "the capabilities are missing");
    return capabilities.stream().flatMap(c -> MountOptions.objection(c).stream()).findFirst();
  }

  @Override
  public void createVolume(Csi.CreateRequest request, StreamObserver<Csi.CreateResponse> reply) {
    CsiCalls.answer(
        reply,
        () -> {
          ClaimId id = idOf(request);
          Csi.CapacityRange range = request.getCapacityRange();
          long bytes =
              calls.exclusively(id.toString(), () -> directoryOf(id).create(bytesOf(range)));
          CsiCalls.require(
              bytes >= range.getRequiredBytes()
                  && (range.getLimitBytes() == 0 || bytes <= range.getLimitBytes()),
              Status.ALREADY_EXISTS,
              id + " exists with another capacity");
          return Csi.CreateResponse.newBuilder()
              .setVolume(
                  Csi.CreateResponse.Volume.newBuilder()
                      .setVolumeId(id.toString())
                      .setCapacityBytes(bytes))
              .build();
        });
  }

  /** Refuses a request of which any part would be ignored. */
  private ClaimId idOf(Csi.CreateRequest request) {
    String name = CsiCalls.required(request.getName(), "the name");
    objection(request.getVolumeCapabilitiesList())
        .ifPresent(text -> CsiCalls.require(false, Status.INVALID_ARGUMENT, text));
    CsiCalls.require(
        !request.hasVolumeContentSource(),
        Status.INVALID_ARGUMENT,
        "a claim cannot start as a clone or from a snapshot; copy the files instead");
    for (String key : request.getParametersMap().keySet()) {
      CsiCalls.require(
          key.equals(VOLUME_PARAMETER) || key.startsWith("csi.storage.k8s.io/"),
          Status.INVALID_ARGUMENT,
          "the storage class has the parameter %s, but the only one is %s"
              .formatted(key, VOLUME_PARAMETER));
    }
    return ClaimId.forName(
        request.getParametersOrDefault(VOLUME_PARAMETER, volumes.getFirst().name()), name);
  }

  @Override
  public void deleteVolume(Csi.DeleteRequest request, StreamObserver<Csi.Empty> reply) {
    CsiCalls.answer(
        reply,
        () ->
            calls.exclusively(
                CsiCalls.required(request.getVolumeId(), "the volume id"),
                () -> {
                  Optional<ClaimId> id = ClaimId.parse(request.getVolumeId());
                  if (id.isPresent()) {
                    directoryOf(id.get()).delete();
                  }
                  return Csi.Empty.getDefaultInstance();
                }));
  }

  @Override
  public void validateVolumeCapabilities(
      Csi.ValidateRequest request, StreamObserver<Csi.ValidateResponse> reply) {
    CsiCalls.answer(
        reply,
        () -> {
          Optional<String> objection = objection(request.getVolumeCapabilitiesList());
          existing(request.getVolumeId());
          Csi.ValidateResponse.Builder response = Csi.ValidateResponse.newBuilder();
          objection.ifPresentOrElse(
              response::setMessage,
              () ->
                  response.setConfirmed(
                      Csi.ValidateResponse.Confirmed.newBuilder()
                          .addAllVolumeCapabilities(request.getVolumeCapabilitiesList())));
          return response.build();
        });
  }

  @Override
  public void controllerExpandVolume(
      Csi.ExpandRequest request, StreamObserver<Csi.ExpandResponse> reply) {
    CsiCalls.answer(
        reply,
        () -> {
          CsiCalls.require(
              request.hasCapacityRange(), Status.INVALID_ARGUMENT, "the capacity is missing");
          long bytes =
              calls.exclusively(
                  request.getVolumeId(),
                  () ->
                      existing(request.getVolumeId()).expand(bytesOf(request.getCapacityRange())));
          return Csi.ExpandResponse.newBuilder().setCapacityBytes(bytes).build();
        });
  }
}
