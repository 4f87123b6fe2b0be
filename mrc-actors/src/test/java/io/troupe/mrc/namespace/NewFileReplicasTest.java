package io.troupe.mrc.namespace;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.fs.Caller;
import io.troupe.actors.fs.Name;
import io.troupe.actors.volume.AttributeChange;
import io.troupe.actors.volume.RenameMode;
import org.junit.jupiter.api.Test;

/** Tests a directory's replica count for new files. */
final class NewFileReplicasTest {
  private final NamespaceFixture volume = new NamespaceFixture();

  private long makeDirectory(long parent, String name) {
    return volume
        .commit(n -> n.creates().makeDirectory(parent, Name.of(name), 0755, Caller.ROOT))
        .inode();
  }

  /** Creates a file in the directory, and returns the replica count requested for it. */
  private int replicasOfNewFile(long directory) {
    String name = "file" + volume.now().seconds();
    volume.commit(n -> n.creates().createFile(directory, Name.of(name), 0644, Caller.ROOT, true));
    return volume.requestedReplicas();
  }

  private void set(long inode, int replicas) {
    volume.commit(
        n ->
            n.attributes()
                .setAttributes(inode, AttributeChange.NONE.withNewFileReplicas(replicas)));
  }

  @Test
  void filesAndDirectoriesInheritReplicaCount() {
    long before = makeDirectory(NamespaceFixture.ROOT, "before");
    assertThat(replicasOfNewFile(NamespaceFixture.ROOT)).isZero();

    set(NamespaceFixture.ROOT, 3);
    long after = makeDirectory(NamespaceFixture.ROOT, "after");
    long below = makeDirectory(after, "below");
    set(after, 1);

    assertThat(replicasOfNewFile(NamespaceFixture.ROOT)).isEqualTo(3);
    assertThat(replicasOfNewFile(before)).isZero();
    assertThat(replicasOfNewFile(after)).isEqualTo(1);
    assertThat(replicasOfNewFile(below)).isEqualTo(3);
    assertThat(volume.namespace().describe(below).orThrow().newFileReplicas()).isEqualTo(3);
  }

  @Test
  void otherChangesKeepReplicaCount() {
    long directory = makeDirectory(NamespaceFixture.ROOT, "d");
    long other = makeDirectory(NamespaceFixture.ROOT, "other");
    set(directory, 3);

    volume.commit(
        n -> n.attributes().setAttributes(directory, AttributeChange.NONE.withMode(0700)));
    volume.commit(
        n ->
            n.renames()
                .rename(
                    NamespaceFixture.ROOT, Name.of("d"), other, Name.of("e"), RenameMode.REPLACE));

    assertThat(replicasOfNewFile(directory)).isEqualTo(3);
  }

  @Test
  void invalidReplicaCountsAreRefused() {
    long file = volume.file("f");

    volume.assertRefused(
        Errno.EINVAL,
        n -> n.attributes().setAttributes(file, AttributeChange.NONE.withNewFileReplicas(3)));
    for (int replicas : new int[] {-1, 8}) {
      volume.assertRefused(
          Errno.EINVAL,
          n ->
              n.attributes()
                  .setAttributes(
                      NamespaceFixture.ROOT, AttributeChange.NONE.withNewFileReplicas(replicas)));
    }
  }
}
