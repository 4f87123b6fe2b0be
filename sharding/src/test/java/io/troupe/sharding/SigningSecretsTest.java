package io.troupe.sharding;

import io.troupe.actors.directory.Role;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.sharding.security.CapabilitySigner;
import io.troupe.testkit.TestConditionPoller;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Which members may fetch the secrets that sign capabilities. */
final class SigningSecretsTest {
  private final Deque<ClusterNodeFixture> nodes = new ArrayDeque<>();

  @AfterEach
  void stopAll() {
    ClusterNodeFixture.closeAll(nodes);
  }

  @Test
  void onlyOsdsMayFetchSecrets(@TempDir Path dir) throws Throwable {
    ClusterNodeFixture head = new ClusterNodeFixture(1, Set.of(Role.DIR), dir, 0, "");
    nodes.push(head);
    ClusterNodeFixture osd =
        new ClusterNodeFixture(2, Set.of(Role.OSD), dir, 0, "", head.address());
    nodes.push(osd);
    CapabilitySigner ofHead = CapabilitySigner.start(head.system, head.id);
    CapabilitySigner ofOsd = CapabilitySigner.start(osd.system, osd.id);

    TestConditionPoller.holds(
        "the OSD learns that there is no such secret",
        ClusterNodeFixture.LIMIT,
        () -> fails(ofOsd, head, Errno.ENOENT));
    TestConditionPoller.holds(
        "the other node is refused",
        ClusterNodeFixture.LIMIT,
        () -> fails(ofHead, osd, Errno.EAGAIN));
  }

  private static boolean fails(CapabilitySigner asker, ClusterNodeFixture owner, Errno errno) {
    return asker.secret(owner.id, 1).toCompletableFuture().join() instanceof Result.Failed<byte[]> f
        && f.errno() == errno;
  }
}
