package io.troupe.csi;

import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import io.troupe.csi.protocol.Csi;
import io.troupe.csi.protocol.NodeGrpc;
import java.io.IOException;
import java.nio.file.FileStore;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;

/** Gives pods their claims, as bind mounts from the one mount that a machine has of each volume. */
final class NodeService extends NodeGrpc.NodeImplBase {
  private static final int GET_VOLUME_STATS = 2;
  private static final int VOLUME_CONDITION = 4;

  private final String nodeName;
  private final Path mounts;
  private final CsiCalls calls = new CsiCalls();

  NodeService(String nodeName, Path mounts) throws IOException {
    this.nodeName = nodeName;
    this.mounts = mounts.toRealPath();
  }

  @Override
  public void nodeGetCapabilities(
      Csi.Empty request, StreamObserver<Csi.ServiceCapabilities> reply) {
    CsiCalls.answer(reply, () -> CsiCalls.capabilities(GET_VOLUME_STATS, VOLUME_CONDITION));
  }

  @Override
  public void nodeGetInfo(Csi.Empty request, StreamObserver<Csi.NodeInfo> reply) {
    CsiCalls.answer(reply, () -> Csi.NodeInfo.newBuilder().setNodeId(nodeName).build());
  }

  @Override
  public void nodePublishVolume(Csi.PublishRequest request, StreamObserver<Csi.Empty> reply) {
    CsiCalls.answer(
        reply,
        () -> {
          String id = CsiCalls.required(request.getVolumeId(), "the volume id");
          String target = CsiCalls.required(request.getTargetPath(), "the target path");
          CsiCalls.require(
              request.hasVolumeCapability(), Status.INVALID_ARGUMENT, "the capability is missing");
          long flags = MountOptions.flags(request.getVolumeCapability(), request.getReadonly());
          return calls.exclusively(target, () -> publish(sourceOf(id), Path.of(target), flags));
        });
  }

  /** Without this check, a pod would write to the host's disk while the mount is missing. */
  private Path sourceOf(String text) throws IOException {
    ClaimId id =
        ClaimId.parse(text)
            .orElseThrow(
                () ->
                    Status.NOT_FOUND
                        .withDescription(text + " is not VOLUME:/PATH")
                        .asRuntimeException());
    Path mount = mounts.resolve(id.volume());
    CsiCalls.require(
        BindMounts.isServed(mount),
        Status.UNAVAILABLE,
        "volume %s is not mounted on %s; check that it is among the chart's volumes, and the log of the mount pod"
            .formatted(id.volume(), nodeName));
    Path source = mount.resolve(id.path().substring(1));
    try {
      CsiCalls.require(
          source.toRealPath().equals(source) && Files.isDirectory(source),
          Status.FAILED_PRECONDITION,
          id + " is not a directory, or has a symbolic link in its path");
    } catch (NoSuchFileException e) {
      throw Status.NOT_FOUND
          .withDescription("there is no claim " + id)
          .withCause(e)
          .asRuntimeException();
    }
    return source;
  }

  private static Csi.Empty publish(Path source, Path target, long flags) throws IOException {
    if (BindMounts.isServed(target)) {
      // access(2) refuses even root on a read-only mount.
      CsiCalls.require(
          Files.isSameFile(source, target)
              && Files.isWritable(target)
                  == ((flags & MountOptions.READ_ONLY) == 0 && Files.isWritable(source)),
          Status.ALREADY_EXISTS,
          target + " has another claim, or other options");
    } else {
      BindMounts.remove(target);
      BindMounts.bind(source, target, flags);
    }
    return Csi.Empty.getDefaultInstance();
  }

  private static Path pathOf(Csi.PathRequest request) {
    CsiCalls.required(request.getVolumeId(), "the volume id");
    return Path.of(CsiCalls.required(request.getPath(), "the path"));
  }

  @Override
  public void nodeUnpublishVolume(Csi.PathRequest request, StreamObserver<Csi.Empty> reply) {
    CsiCalls.answer(
        reply,
        () ->
            calls.exclusively(
                request.getPath(),
                () -> {
                  BindMounts.remove(pathOf(request));
                  return Csi.Empty.getDefaultInstance();
                }));
  }

  @Override
  public void nodeGetVolumeStats(Csi.PathRequest request, StreamObserver<Csi.VolumeStats> reply) {
    CsiCalls.answer(
        reply,
        () -> {
          Path path = pathOf(request);
          CsiCalls.require(
              ClaimId.parse(request.getVolumeId()).isPresent() && !Files.notExists(path),
              Status.NOT_FOUND,
              "there is no claim at " + path);
          return statistics(path);
        });
  }

  private static Csi.VolumeStats statistics(Path path) throws IOException {
    Csi.VolumeStats.Builder all = Csi.VolumeStats.newBuilder();
    Csi.VolumeStats.Condition.Builder condition = Csi.VolumeStats.Condition.newBuilder();
    if (!BindMounts.isServed(path)) {
      return all.setVolumeCondition(
              condition
                  .setAbnormal(true)
                  .setMessage(
                      "the volume's mount does not answer; if its pod was restarted, restart this pod too"))
          .build();
    }
    FileStore store = Files.getFileStore(path);
    long total = store.getTotalSpace();
    long free = store.getUsableSpace();
    return all.setVolumeCondition(condition.setMessage("mounted"))
        .addUsage(
            Csi.VolumeStats.Usage.newBuilder()
                .setUnit(Csi.VolumeStats.Usage.Unit.BYTES)
                .setTotal(total)
                .setAvailable(free)
                .setUsed(total - free))
        .build();
  }
}
