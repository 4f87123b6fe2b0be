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
  private final SmallVolume volume = new SmallVolume();

  private long makeDirectory(long parent, String name) {
    return volume.done(n -> n.makeDirectory(parent, Name.of(name), 0755, Caller.ROOT)).inode();
  }

  /** Creates a file in the directory, and returns the replica count requested for it. */
  private int wantedIn(long directory) {
    String name = "file" + volume.now().seconds();
    volume.done(n -> n.createFile(directory, Name.of(name), 0644, Caller.ROOT, true));
    return volume.wanted();
  }

  private void set(long inode, int replicas) {
    volume.done(n -> n.setAttributes(inode, AttributeChange.NONE.withNewFileReplicas(replicas)));
  }

  @Test
  void filesAndDirectoriesInheritThem() {
    long before = makeDirectory(SmallVolume.ROOT, "before");
    assertThat(wantedIn(SmallVolume.ROOT)).isZero();

    set(SmallVolume.ROOT, 3);
    long after = makeDirectory(SmallVolume.ROOT, "after");
    long below = makeDirectory(after, "below");
    set(after, 1);

    assertThat(wantedIn(SmallVolume.ROOT)).isEqualTo(3);
    assertThat(wantedIn(before)).isZero();
    assertThat(wantedIn(after)).isEqualTo(1);
    assertThat(wantedIn(below)).isEqualTo(3);
    assertThat(volume.namespace().describe(below).orThrow().newFileReplicas()).isEqualTo(3);
  }

  @Test
  void otherChangesKeepThem() {
    long directory = makeDirectory(SmallVolume.ROOT, "d");
    long other = makeDirectory(SmallVolume.ROOT, "other");
    set(directory, 3);

    volume.done(n -> n.setAttributes(directory, AttributeChange.NONE.withMode(0700)));
    volume.done(
        n -> n.rename(SmallVolume.ROOT, Name.of("d"), other, Name.of("e"), RenameMode.REPLACE));

    assertThat(wantedIn(directory)).isEqualTo(3);
  }

  @Test
  void impossibleOnesAreRefused() {
    long file = volume.file("f");

    volume.refused(
        Errno.EINVAL, n -> n.setAttributes(file, AttributeChange.NONE.withNewFileReplicas(3)));
    for (int replicas : new int[] {-1, 8}) {
      volume.refused(
          Errno.EINVAL,
          n ->
              n.setAttributes(
                  SmallVolume.ROOT, AttributeChange.NONE.withNewFileReplicas(replicas)));
    }
  }
}
