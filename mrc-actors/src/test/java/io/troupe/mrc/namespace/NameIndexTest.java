package io.troupe.mrc.namespace;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.fs.Caller;
import io.troupe.actors.fs.DirectoryEntry;
import io.troupe.actors.fs.Name;
import io.troupe.actors.volume.DirectoryPage;
import io.troupe.actors.volume.RenameMode;
import java.util.List;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

/** Tests listings in the order of names. */
class NameIndexTest {
  private final NamespaceFixture volume = new NamespaceFixture();
  private final long directory = volume.directory("d");
  private final NavigableSet<Name> model = new TreeSet<>();
  private final Random random = new Random(1);

  private Name randomName() {
    return Name.of(
        List.of("a", "Z", "ü", "a.", "\uD83D\uDE00").get(random.nextInt(5)) + random.nextLong());
  }

  private void add(int count) {
    for (int i = 0; i < count; i++) {
      Name name = randomName();
      volume.commit(n -> n.creates().createFile(directory, name, 0644, Caller.ROOT, true));
      model.add(name);
    }
  }

  private void remove(Name name) {
    volume.commit(n -> n.unlinks().unlink(directory, name));
    model.remove(name);
  }

  private void changeSomeNames() {
    add(20);
    for (int i = 0; i < 20; i++) {
      remove(Objects.requireNonNullElse(model.ceiling(randomName()), model.first()));
      Name from = Objects.requireNonNull(model.pollFirst());
      Name to = i % 2 == 0 ? randomName() : model.last();
      volume.commit(n -> n.renames().rename(directory, from, directory, to, RenameMode.REPLACE));
      model.add(to);
    }
  }

  private DirectoryPage page(Name from, int max) {
    return volume
        .namespace()
        .readDirectory(directory, 0, Optional.of(from), max, Set.of())
        .orThrow();
  }

  private boolean needsIndex() {
    return page(Name.of(""), 1).entries().isEmpty();
  }

  private void assertPagesMatchTheModel() {
    for (Name from :
        List.of(Name.of(""), randomName(), model.last(), Name.of("a" + "/".repeat(100_000)))) {
      DirectoryPage page = page(from, 300);
      assertThat(page.entries().stream().map(DirectoryEntry::name))
          .containsExactlyElementsOf(model.tailSet(from).stream().limit(300).toList());
      assertThat(page.last()).isEqualTo(model.tailSet(from).size() < 300);
    }
  }

  @Test
  void aSmallDirectoryNeedsNoIndex() {
    add(NameIndex.MAX_UNINDEXED);

    assertPagesMatchTheModel();
    assertThat(volume.records(MetadataTableId.NAME)).isZero();
  }

  @Test
  void theIndexIncludesChangesDuringAndAfterItsBuild() {
    add(2 * NameIndex.STEP + 500);

    int steps = 0;
    for (; needsIndex() && steps < 10; steps++) {
      assertThat(page(Name.of(""), 1).last()).isFalse();
      volume.commit(n -> n.indexNames(directory));
      changeSomeNames();
    }

    assertThat(steps).isEqualTo(3);
    assertPagesMatchTheModel();
    assertThat(volume.records(MetadataTableId.NAME)).isEqualTo(model.size() + 1);
  }

  @Test
  void aStepWithLongNamesFitsIntoALogEntry() {
    for (int i = 0; i <= NameIndex.MAX_UNINDEXED; i++) {
      Name name = Name.of("%0255d".formatted(i));
      volume.commit(n -> n.creates().createFile(directory, name, 0644, Caller.ROOT, true));
    }

    volume.commit(n -> n.indexNames(directory));

    assertThat(volume.records(MetadataTableId.NAME))
        .isBetween(100, NameIndex.STEP_BYTES / Name.MAX_BYTES);
  }

  @Test
  void theIndexGoesWithItsDirectory() {
    add(NameIndex.MAX_UNINDEXED + 1);
    volume.commit(n -> n.indexNames(directory));

    List.copyOf(model).forEach(this::remove);
    assertThat(page(Name.of(""), 1).last()).isTrue();
    volume.commit(n -> n.unlinks().removeDirectory(NamespaceFixture.ROOT, Name.of("d")));

    assertThat(volume.records(MetadataTableId.NAME)).isZero();
    volume.assertRefused(Errno.ENOENT, n -> n.indexNames(directory));
  }
}
