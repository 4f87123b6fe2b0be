package io.troupe.mrc.namespace;

import static io.troupe.mrc.namespace.NamespaceFixture.ROOT;
import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.FileType;
import io.troupe.actors.fs.Name;
import io.troupe.actors.volume.RenameMode;
import org.junit.jupiter.api.Test;

/** Tests renameat2(2) with RENAME_WHITEOUT. */
class WhiteoutTest {
  private static final Name OLD = Name.of("old");
  private static final Name NEW = Name.of("new");

  private final NamespaceFixture volume = new NamespaceFixture();
  private final long moved = volume.file("old");

  private void rename(Name from, Name to, RenameMode mode) {
    volume.commit(n -> n.renames().rename(ROOT, from, ROOT, to, mode));
  }

  private Attributes at(Name name) {
    return volume.namespace().lookup(ROOT, name).orThrow();
  }

  private void assertWhiteout(Name name) {
    assertThat(at(name).mode()).isEqualTo(FileType.CHARACTER_DEVICE.bits());
    assertThat(at(name).rdev()).isZero();
    assertThat(at(name).nlink()).isEqualTo(1);
  }

  @Test
  void whiteoutReplacesSourceEntry() {
    rename(OLD, NEW, RenameMode.WHITEOUT);

    assertThat(at(NEW).inode()).isEqualTo(moved);
    assertWhiteout(OLD);
    assertThat(volume.namespace().usage().orThrow().inodes()).isEqualTo(3);
  }

  @Test
  void replacesAsAnyRenameDoes() {
    volume.file("new");
    volume.assertRefused(
        Errno.EEXIST,
        n -> n.renames().rename(ROOT, OLD, ROOT, NEW, RenameMode.NO_REPLACE_WHITEOUT));

    rename(OLD, NEW, RenameMode.WHITEOUT);

    assertThat(at(NEW).inode()).isEqualTo(moved);
    assertWhiteout(OLD);
    rename(NEW, OLD, RenameMode.REPLACE);
    assertThat(at(OLD).inode()).isEqualTo(moved);
  }

  @Test
  void directoryRenameLeavesWhiteout() {
    long directory = volume.directory("d");
    long other = volume.directory("other");

    volume.commit(
        n -> n.renames().rename(ROOT, Name.of("d"), other, NEW, RenameMode.NO_REPLACE_WHITEOUT));

    assertThat(volume.namespace().lookup(other, NEW).orThrow().inode()).isEqualTo(directory);
    assertWhiteout(Name.of("d"));
    assertThat(at(Name.of(".")).nlink()).as("the root has one subdirectory").isEqualTo(3);
  }
}
