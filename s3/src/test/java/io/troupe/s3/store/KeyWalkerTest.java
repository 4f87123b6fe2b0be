package io.troupe.s3.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.DirectoryEntry;
import io.troupe.actors.fs.FileTime;
import io.troupe.actors.fs.FileType;
import io.troupe.actors.fs.Name;
import io.troupe.actors.volume.DirectoryPage;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Random;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import org.junit.jupiter.api.Test;

/** Compares listings of random trees with those of a sorted set of their keys. */
final class KeyWalkerTest {
  /** Characters on both sides of the slash. */
  private static final String ALPHABET = "ab.-!0/";

  private static final class MemoryTree implements KeyWalker.Tree {
    final Map<Long, NavigableMap<Name, Attributes>> directories = new HashMap<>();
    final Map<Long, DirectoryKind> kinds = new HashMap<>();
    final Attributes root = inode(FileType.DIRECTORY);
    long entriesRead;
    private long inodes;

    private Attributes inode(FileType type) {
      return new Attributes(
          ++inodes, type.bits(), 1, 0, 0, 0, 0, 0, FileTime.EPOCH, FileTime.EPOCH, FileTime.EPOCH);
    }

    private NavigableMap<Name, Attributes> entries(long directory) {
      return directories.computeIfAbsent(directory, _ -> new TreeMap<>());
    }

    /** Returns false if the key conflicts with another. */
    boolean add(ObjectKey key) {
      Attributes at = root;
      for (Name name : key.directories()) {
        at = entries(at.inode()).computeIfAbsent(name, _ -> inode(FileType.DIRECTORY));
        if (!at.isDirectory()) {
          return false;
        }
      }
      if (key.isDirectory()) {
        kinds.put(at.inode(), DirectoryKind.OBJECT);
        return true;
      }
      return entries(at.inode())
          .computeIfAbsent(key.file().orElseThrow(), _ -> inode(FileType.REGULAR))
          .isRegular();
    }

    @Override
    public DirectoryPage page(long directory, Name from, int maxEntries) {
      int size = 1 + maxEntries / 64; // small pages, so that small trees have several
      List<DirectoryEntry> page =
          entries(directory).tailMap(from).entrySet().stream()
              .limit(size)
              .map(e -> new DirectoryEntry(e.getKey(), 16, e.getValue()))
              .toList();
      entriesRead += page.size();
      return new DirectoryPage(page, 0, page.size() < size);
    }

    @Override
    public Optional<Attributes> subdirectory(long directory, Name name) {
      return Optional.ofNullable(entries(directory).get(name)).filter(Attributes::isDirectory);
    }

    @Override
    public DirectoryKind kind(Attributes directory) {
      return kinds.getOrDefault(directory.inode(), DirectoryKind.IMPLICIT);
    }

    List<String> list(String prefix, String delimiter, String marker, int max) {
      return ObjectLister.directoryOf(prefix, root, this).stream()
          .flatMap(top -> new KeyWalker(this, prefix, delimiter, marker, max).list(top).stream())
          .map(item -> item.key() + (item.attributes().isEmpty() ? "*" : ""))
          .toList();
    }
  }

  private static String text(Random random, int maxLength) {
    return random
        .ints(random.nextInt(maxLength + 1), 0, ALPHABET.length())
        .mapToObj(i -> ALPHABET.substring(i, i + 1))
        .collect(Collectors.joining());
  }

  @Property(tries = 300)
  void pagesAreThoseOfTheSortedKeys(@ForAll long seed) {
    Random random = new Random(seed);
    MemoryTree tree = new MemoryTree();
    SortedSet<String> keys = new TreeSet<>();
    for (int i = random.nextInt(200); i > 0; i--) {
      String key = text(random, 3) + (random.nextBoolean() ? "/" : "") + text(random, 3);
      ObjectKey.parse(key).filter(tree::add).ifPresent(_ -> keys.add(key));
    }

    for (int i = 0; i < 100; i++) {
      String prefix = text(random, 2);
      String delimiter = random.nextBoolean() ? "/" : text(random, 2);
      String marker = (random.nextBoolean() ? prefix : "") + text(random, 4);
      int max = 1 + random.nextInt(30);
      assertThat(tree.list(prefix, delimiter, marker, max))
          .as("prefix '%s', delimiter '%s', marker '%s' in %s", prefix, delimiter, marker, keys)
          .isEqualTo(expected(keys, prefix, delimiter, marker, max));
    }
  }

  private static List<String> expected(
      SortedSet<String> keys, String prefix, String delimiter, String marker, int max) {
    return keys.stream()
        .filter(key -> key.startsWith(prefix))
        .map(
            key -> {
              int at = delimiter.isEmpty() ? -1 : key.indexOf(delimiter, prefix.length());
              return at < 0
                  ? List.of(key, "")
                  : List.of(key.substring(0, at + delimiter.length()), "*");
            })
        .filter(item -> item.getFirst().compareTo(marker) > 0)
        .map(item -> String.join("", item))
        .distinct()
        .limit(max)
        .toList();
  }

  @Test
  void theWorkFollowsThePageAndNotTheDirectory() {
    MemoryTree tree = new MemoryTree();
    for (int i = 0; i < 30_000; i++) {
      tree.add(ObjectKey.forWriting("d/" + i % 3 + "." + i));
    }

    assertThat(tree.list("", "", "d/1.29995", 2)).containsExactly("d/1.29998", "d/1.3001");
    assertThat(tree.list("d/", ".", "", 10)).containsExactly("d/0.*", "d/1.*", "d/2.*");
    assertThat(tree.entriesRead).isLessThan(100);
  }
}
