package io.troupe.mrc.namespace;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.fs.Caller;
import io.troupe.actors.fs.Name;
import io.troupe.actors.volume.InodeNameLookupResult;
import io.troupe.actors.volume.RenameMode;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Tests the search for an inode's name, which operators need because logs show inode numbers. */
final class InodeNameSearchTest {
  /** More entries than one request scans. */
  private static final int MANY = 6_000;

  private final NamespaceFixture volume = new NamespaceFixture();

  private InodeNameLookupResult search(long inode) {
    InodeNameLookupResult at = volume.namespace().nameOf(inode, 0, 0);
    while (at.name().isEmpty() && !at.isLast()) {
      at = volume.namespace().nameOf(inode, at.directory(), at.cookie());
    }
    return at;
  }

  private void assertName(long inode, long directory, String name) {
    InodeNameLookupResult found = search(inode);
    assertThat(found.name()).contains(Name.of(name));
    assertThat(found.directory()).isEqualTo(directory);
  }

  @Test
  void findsNameAcrossPages() {
    long directory = volume.directory("d");
    long[] files = new long[MANY];
    for (int i = 0; i < MANY; i++) {
      Name name = Name.of("f" + i);
      files[i] =
          volume
              .commit(n -> n.creates().createFile(directory, name, 0644, Caller.ROOT, true))
              .file()
              .attributes()
              .inode();
    }

    assertThat(volume.namespace().nameOf(Long.MAX_VALUE >> 20, 0, 0).isLast()).isFalse();
    for (int i = 0; i < MANY; i += 499) {
      assertName(files[i], directory, "f" + i);
    }
    assertName(directory, NamespaceFixture.ROOT, "d");
  }

  @Test
  void findsRemainingLink() {
    long directory = volume.directory("d");
    long file = volume.file("first");
    volume.commit(n -> n.creates().link(file, directory, Name.of("second")));
    volume.commit(n -> n.unlinks().unlink(NamespaceFixture.ROOT, Name.of("first")));
    assertName(file, directory, "second");

    volume.commit(
        n ->
            n.renames()
                .rename(directory, Name.of("second"), directory, Name.of("x"), RenameMode.REPLACE));
    assertName(file, directory, "x");

    volume.commit(n -> n.unlinks().unlink(directory, Name.of("x")));
    assertThat(search(file)).extracting(InodeNameLookupResult::name).isEqualTo(Optional.empty());
  }
}
