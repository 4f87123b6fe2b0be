package io.troupe.node.it;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.troupe.csi.protocol.ControllerGrpc;
import io.troupe.csi.protocol.Csi;
import io.troupe.csi.protocol.NodeGrpc;
import io.troupe.testkit.RequiresTestPrerequisite;
import io.troupe.testkit.TestConditionPoller;
import io.troupe.testkit.TestPrerequisite;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/** Calls both parts of the CSI driver as Kubernetes does. */
@RequiresTestPrerequisite({TestPrerequisite.ROOT, TestPrerequisite.FUSE_DEVICE})
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class CsiDriverTest {
  private static final long MIB = 1 << 20;
  private static final Csi.VolumeCapability SHARED =
      Csi.VolumeCapability.newBuilder()
          .setMount(Csi.VolumeCapability.Mount.getDefaultInstance())
          .setAccessMode(
              Csi.VolumeCapability.AccessMode.newBuilder()
                  .setMode(Csi.VolumeCapability.AccessMode.Mode.MULTI_NODE_MULTI_WRITER))
          .build();

  private final List<ManagedChannel> channels = new ArrayList<>();
  private final List<Path> published = new ArrayList<>();
  private Path dir;
  private MultiTenantClusterFixture fixture;
  private ControllerGrpc.ControllerBlockingStub controller;
  private NodeGrpc.NodeBlockingStub node;

  @BeforeAll
  void start(@TempDir Path directory) throws IOException {
    dir = directory.toRealPath();
    fixture = new MultiTenantClusterFixture(dir);
    Files.createDirectories(dir.resolve("mounts/home"));
    Files.createDirectories(dir.resolve("mounts/other/claim"));
    fixture.cluster.start(
        "Stop with", "mount home %s/mounts/home --node %s".formatted(dir, fixture.cluster.head()));
    published.add(dir.resolve("mounts/home"));
    controller =
        ControllerGrpc.newBlockingStub(
            serve("controller", "--volume home --volume new --node " + fixture.cluster.head()));
    node =
        NodeGrpc.newBlockingStub(serve("node", "--name machine --mounts " + dir.resolve("mounts")));
  }

  private ManagedChannel serve(String part, String options) throws IOException {
    String endpoint = "unix://" + dir.resolve(part + ".sock");
    fixture.cluster.start("listens", "csi %s --endpoint %s %s".formatted(part, endpoint, options));
    channels.add(
        Grpc.newChannelBuilder(endpoint, InsecureChannelCredentials.create())
            .overrideAuthority("localhost")
            .build());
    return channels.getLast();
  }

  @AfterAll
  void stop() {
    channels.forEach(ManagedChannel::shutdownNow);
    published.reversed().forEach(TroupeProcess::detach);
    fixture.close();
  }

  private static Csi.CapacityRange exactly(long bytes) {
    return Csi.CapacityRange.newBuilder().setRequiredBytes(bytes).setLimitBytes(bytes).build();
  }

  private String create(String name, long bytes) {
    return controller
        .createVolume(
            Csi.CreateRequest.newBuilder()
                .setName(name)
                .addVolumeCapabilities(SHARED)
                .setCapacityRange(exactly(bytes))
                .build())
        .getVolume()
        .getVolumeId();
  }

  private void delete(String id) {
    controller.deleteVolume(Csi.DeleteRequest.newBuilder().setVolumeId(id).build());
  }

  private Path publish(String id, String pod, boolean isReadOnly) {
    Path target = dir.resolve(pod);
    published.add(target);
    node.nodePublishVolume(
        Csi.PublishRequest.newBuilder()
            .setVolumeId(id)
            .setTargetPath(target.toString())
            .setVolumeCapability(SHARED)
            .setReadonly(isReadOnly)
            .build());
    return target;
  }

  private static Csi.PathRequest at(String id, Path target) {
    return Csi.PathRequest.newBuilder().setVolumeId(id).setPath(target.toString()).build();
  }

  private static void assertRefused(Status.Code code, Runnable call) {
    assertThatThrownBy(call::run)
        .isInstanceOfSatisfying(
            StatusRuntimeException.class,
            e -> assertThat(e.getStatus().getCode()).as(e.toString()).isEqualTo(code));
  }

  @Test
  void aClaimIsSharedLimitedExpandedAndDeletedByCallsThatMayRepeat() {
    String id = create("pvc-1", 2 * MIB);
    assertThat(create("pvc-1", 2 * MIB)).isEqualTo(id).isEqualTo("home:/pvc-1");
    assertRefused(Status.Code.ALREADY_EXISTS, () -> create("pvc-1", 3 * MIB));
    Path writer = publish(id, "writer", false);
    publish(id, "writer", false);
    Path reader = publish(id, "reader", true);
    assertRefused(Status.Code.ALREADY_EXISTS, () -> publish(id, "reader", false));

    assertThat(ShellRunner.attempt(writer, "head -c 3M /dev/zero >file").output())
        .contains("quota exceeded");
    assertThat(ShellRunner.attempt(reader, "touch new").output()).contains("Read-only");
    controller.controllerExpandVolume(
        Csi.ExpandRequest.newBuilder().setVolumeId(id).setCapacityRange(exactly(4 * MIB)).build());
    ShellRunner.run(writer, "head -c 3M /dev/zero >file");
    assertThat(reader.resolve("file")).hasSize(3 * MIB);
    TestConditionPoller.holds(
        "the statistics show the new size",
        MultiTenantClusterFixture.LIMIT,
        () -> node.nodeGetVolumeStats(at(id, writer)).getUsage(0).getTotal() == 4 * MIB);

    for (Path target : List.of(writer, writer, reader)) {
      node.nodeUnpublishVolume(at(id, target));
      assertThat(target).doesNotExist();
    }
    assertThat(dir.resolve("mounts/home/pvc-1/file")).hasSize(3 * MIB);
    delete(id);
    delete(id);
    assertThat(dir.resolve("mounts/home/pvc-1")).doesNotExist();
  }

  @Test
  void leavesDirectoriesAloneThatItHasNotMade() {
    assertRefused(Status.Code.ALREADY_EXISTS, () -> create("a", MIB));
    assertRefused(Status.Code.FAILED_PRECONDITION, () -> delete("home:/a"));
    assertRefused(Status.Code.FAILED_PRECONDITION, () -> delete("home:/"));

    assertThat(publish("home:/a", "static", true).resolve("hello"))
        .hasContent(MultiTenantClusterFixture.HELLO);
  }

  @Test
  void neverPublishesTheDiskOfTheHost() throws IOException {
    Files.createSymbolicLink(dir.resolve("mounts/home/link"), dir);

    assertRefused(Status.Code.UNAVAILABLE, () -> publish("other:/claim", "unmounted", false));
    assertRefused(Status.Code.FAILED_PRECONDITION, () -> publish("home:/link", "linked", false));

    assertThat(dir.resolve("unmounted")).doesNotExist();
  }
}
