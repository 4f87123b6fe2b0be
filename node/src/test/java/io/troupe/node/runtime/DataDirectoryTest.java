package io.troupe.node.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.troupe.actors.directory.ProtocolVersions;
import io.troupe.actors.id.NodeId;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class DataDirectoryTest {
  @TempDir Path dir;

  /** Simulates a node's start, with placeholder files for its stores. */
  private static NodeId start(Path data, boolean osd, String acceptedLoss) throws IOException {
    try (DataDirectory d = DataDirectory.open(data, osd, acceptedLoss)) {
      boolean hadContent = Files.exists(d.lsm().resolve("CURRENT"));
      Files.createDirectories(d.lsm());
      Files.writeString(d.lsm().resolve("CURRENT"), "store of " + d.node());
      d.recordOwnership(osd, osd && hadContent);
      if (osd) {
        Files.writeString(d.objects().resolve("segment-00000001"), "content of " + d.node());
      }
      return d.node();
    }
  }

  private static String mode(Path path) throws IOException {
    return PosixFilePermissions.toString(Files.getPosixFilePermissions(path));
  }

  private static Path chmod(Path path, String mode) throws IOException {
    return Files.setPosixFilePermissions(path, PosixFilePermissions.fromString(mode));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aNewDataDirectoryIsPrivate(boolean existsEmpty) throws IOException {
    Path data = dir.resolve("parent/data");
    if (existsEmpty) {
      chmod(Files.createDirectories(data), "rwxr-xr-x");
    }

    start(data, true, "");

    assertThat(List.of(mode(data), mode(data.resolve("lsm")), mode(data.resolve("objects"))))
        .containsOnly("rwx------");
    assertThat(mode(data.resolve("node.id"))).isEqualTo("rw-------");
    assertThat(mode(dir.resolve("parent")))
        .isEqualTo(mode(Files.createDirectory(dir.resolve("default"))));
  }

  @Test
  void worldReadableStoresBecomePrivateAndOtherModesStay() throws IOException {
    Path data = dir.resolve("data");
    start(data, true, "");
    chmod(data, "rwxr-xr-x");
    chmod(data.resolve("objects"), "rwxr-xr-x");
    chmod(data.resolve("lsm"), "rwxr-x---");

    start(data, true, "");

    assertThat(mode(data.resolve("objects"))).isEqualTo("rwx------");
    assertThat(mode(data.resolve("lsm"))).isEqualTo("rwxr-x---");
    assertThat(mode(data)).isEqualTo("rwxr-xr-x");
  }

  private static void delete(Path tree) throws IOException {
    try (Stream<Path> files = Files.walk(tree)) {
      files
          .sorted(Comparator.reverseOrder())
          .forEach(
              f -> {
                try {
                  Files.delete(f);
                } catch (IOException e) {
                  throw new UncheckedIOException(e);
                }
              });
    }
  }

  /** Every file but the lock, with its content. */
  private static Map<String, String> contentOf(Path tree) throws IOException {
    Map<String, String> found = new TreeMap<>();
    try (Stream<Path> files = Files.walk(tree)) {
      for (Path f : files.filter(Files::isRegularFile).toList()) {
        if (!f.endsWith("node.lock")) {
          found.put(tree.relativize(f).toString(), Files.readString(f));
        }
      }
    }
    return found;
  }

  private static String refusal(Path data) throws IOException {
    Map<String, String> before = contentOf(data);
    String[] message = new String[1];
    assertThatThrownBy(() -> start(data, true, ""))
        .isInstanceOf(IOException.class)
        .satisfies(e -> message[0] = e.getMessage());
    assertThat(contentOf(data)).isEqualTo(before);
    assertThat(message[0].lines()).hasSize(1);
    return message[0];
  }

  private static String lossIdIn(String message) {
    Matcher option = Pattern.compile("-Dtroupe\\.node\\.accept-data-loss=(\\S+):").matcher(message);
    assertThat(option.find()).as(message).isTrue();
    return option.group(1);
  }

  @Test
  void keepsItsUuid() throws IOException {
    NodeId first = start(dir.resolve("a/b"), true, "");

    assertThat(start(dir.resolve("a/b"), true, "")).isEqualTo(first);
  }

  @Test
  void keepsItsUuidAfterAnInterruptedFirstStart() throws IOException {
    NodeId first;
    try (DataDirectory d = DataDirectory.open(dir, true, "")) {
      first = d.node();
    }
    assertThat(start(dir, false, "")).isEqualTo(first);

    // Simulate a crash before the LSM store recorded the object store.
    Files.createDirectory(dir.resolve("objects"));
    Files.writeString(
        dir.resolve("objects/owner"), "node " + first + "\nobjects " + first.uuid() + "\n");
    assertThat(start(dir, true, "")).isEqualTo(first);
    assertThat(start(dir, true, "")).isEqualTo(first);
  }

  @Test
  void belongsToOneNodeAtATime() throws IOException {
    try (DataDirectory d = DataDirectory.open(dir, false, "")) {
      assertThatThrownBy(() -> DataDirectory.open(d.root(), false, ""))
          .isInstanceOf(IOException.class)
          .hasMessageContaining("in use");
    }
  }

  @Test
  void restoresNodeIdFromTheOwnerMarker() throws IOException {
    NodeId first = start(dir, true, "");
    Files.delete(dir.resolve("node.id"));

    assertThat(start(dir, true, "")).isEqualTo(first);
    assertThat(dir.resolve("node.id")).hasContent(first.toString());
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void refusesMissingLsmStoreUntilLossIsAccepted(boolean emptied) throws IOException {
    NodeId first = start(dir, true, "");
    delete(dir.resolve("lsm"));
    if (emptied) {
      Files.createDirectory(dir.resolve("lsm"));
    }

    String why = refusal(dir);
    assertThat(why).contains(dir.resolve("lsm") + (emptied ? " is empty" : " is missing"));
    String lost = lossIdIn(why);
    NodeId next = start(dir, true, lost);

    assertThat(next).isNotEqualTo(first);
    assertThat(dir.resolve("objects/lost-1/segment-00000001")).hasContent("content of " + first);
    // If the option stays on the command line, it accepts no further loss.
    assertThat(start(dir, true, lost)).isEqualTo(next);
    delete(dir.resolve("lsm"));
    assertThatThrownBy(() -> start(dir, true, lost)).hasMessageContaining("is missing");
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void refusesMissingObjectStoreUntilLossIsAccepted(boolean emptied) throws IOException {
    NodeId first = start(dir, true, "");
    delete(dir.resolve("objects"));
    if (emptied) {
      Files.createDirectory(dir.resolve("objects"));
    }

    String why = refusal(dir);
    assertThat(why).contains(dir.resolve("objects") + (emptied ? " is empty" : " is missing"));
    String lost = lossIdIn(why);

    assertThat(start(dir, true, lost)).isEqualTo(first);
    assertThat(start(dir, true, lost)).isEqualTo(first);
    delete(dir.resolve("objects"));
    assertThatThrownBy(() -> start(dir, true, lost)).hasMessageContaining("is missing");
  }

  @Test
  void refusesPartsOfAnotherNode() throws IOException {
    Path mine = dir.resolve("mine");
    Path other = dir.resolve("other");
    start(mine, true, "");
    start(other, true, "");

    Files.move(mine.resolve("objects"), dir.resolve("aside"));
    Files.move(other.resolve("objects"), mine.resolve("objects"));
    assertThat(refusal(mine)).contains(mine.resolve("objects") + " belongs to node");
    Files.move(mine.resolve("objects"), other.resolve("objects"));
    Files.move(dir.resolve("aside"), mine.resolve("objects"));
    start(mine, true, "");

    Files.move(mine.resolve("lsm"), dir.resolve("aside"));
    Files.move(other.resolve("lsm"), mine.resolve("lsm"));
    assertThat(refusal(mine)).contains(mine.resolve("lsm") + " belongs to node");
  }

  /** The old object store would be read with the index of its replacement. */
  @Test
  void refusesAnObjectStoreThatWasDeclaredLost() throws IOException {
    start(dir, true, "");
    Files.move(dir.resolve("objects"), dir.resolve("aside"));
    start(dir, true, lossIdIn(refusal(dir)));
    delete(dir.resolve("objects"));
    Files.move(dir.resolve("aside"), dir.resolve("objects"));

    assertThat(refusal(dir)).contains("does not match the index");
  }

  /** Release 0.1 wrote no owner markers. */
  @Test
  void marksADirectoryThatHasNoOwnersYet() throws IOException {
    NodeId first = start(dir, true, "");
    for (String part : List.of("lsm", "objects")) {
      Files.delete(dir.resolve(part + "/owner"));
    }

    assertThat(start(dir, false, "")).isEqualTo(first);
    delete(dir.resolve("objects"));
    assertThat(refusal(dir)).contains(dir.resolve("objects") + " is missing");
  }

  /** Otherwise the real object store would be rejected as foreign once its disk is mounted. */
  @Test
  void refusesEmptyObjectStoreInAnUnmarkedDirectory() throws IOException {
    NodeId first = start(dir, true, "");
    Files.delete(dir.resolve("lsm/owner"));
    Files.move(dir.resolve("objects"), dir.resolve("unmounted"));
    Files.delete(dir.resolve("unmounted/owner"));
    Files.createDirectory(dir.resolve("objects"));

    String lost = lossIdIn(refusal(dir));
    Files.delete(dir.resolve("objects"));
    Files.move(dir.resolve("unmounted"), dir.resolve("objects"));
    assertThat(start(dir, true, "")).isEqualTo(first);

    Files.delete(dir.resolve("lsm/owner"));
    delete(dir.resolve("objects"));
    assertThat(start(dir, true, lost)).isEqualTo(first);
    assertThat(start(dir, true, "")).isEqualTo(first);
  }

  /** Release 0.1 wrote node.id before steps that could fail, such as binding the port. */
  @Test
  void treatsALoneNodeIdAsAFailedFirstStart() throws IOException {
    NodeId first = start(dir, false, "");
    delete(dir.resolve("lsm"));

    assertThat(start(dir, true, "")).isEqualTo(first);

    delete(dir.resolve("lsm"));
    delete(dir.resolve("objects"));
    Files.writeString(dir.resolve("peers"), "10.0.0.2:2551\n");
    assertThat(refusal(dir)).contains(dir.resolve("lsm") + " is missing");
  }

  /** On a full disk, the node must run so that files can be deleted. */
  @Test
  void startsIfALegacyDirectoryCannotBeMarked() throws IOException {
    NodeId first = start(dir, true, "");
    for (String part : List.of("lsm", "objects")) {
      Files.delete(dir.resolve(part + "/owner"));
      Files.createDirectories(dir.resolve(part + "/owner.new/in-the-way"));
    }

    assertThat(start(dir, true, "")).isEqualTo(first);
    assertThat(dir.resolve("lsm/owner")).doesNotExist();
  }

  @Test
  void refusesAStoreWithoutANodeId() throws IOException {
    start(dir, true, "");
    Files.delete(dir.resolve("node.id"));
    Files.delete(dir.resolve("lsm/owner"));
    assertThat(refusal(dir)).contains("node.id is missing");

    delete(dir.resolve("lsm"));
    assertThat(refusal(dir)).contains(dir.resolve("objects") + " contains file data");
  }

  @Test
  void refusesAnInvalidNodeId() throws IOException {
    Files.writeString(dir.resolve("node.id"), "nonsense");

    assertThatThrownBy(() -> DataDirectory.open(dir, false, "")).hasMessageContaining("nonsense");
    Files.delete(dir.resolve("node.id"));
    DataDirectory.open(dir, false, "").close();
  }

  @Test
  void refusesAFile() throws IOException {
    Path file = Files.writeString(dir.resolve("f"), "");

    assertThatThrownBy(() -> DataDirectory.open(file, false, ""))
        .hasMessageContaining("not a directory");
  }

  /** This happens to a user without a home directory. */
  @Test
  void reportsAParentThatCannotBeCreated() {
    assertThatThrownBy(() -> DataDirectory.open(Path.of("/proc/troupe/data"), false, ""))
        .hasMessage(
            "cannot use the data directory /proc/troupe/data: /proc/troupe cannot be created");
  }

  @ParameterizedTest
  @ValueSource(strings = {"" + (DataDirectoryFormat.NEWEST + 1), "999999999", "", "two", "-1"})
  void refusesUnknownFormatWithoutChanges(String format) throws IOException {
    start(dir, true, "");
    Files.writeString(dir.resolve("format"), format);
    Map<String, String> before = contentOf(dir);

    assertThatThrownBy(() -> DataDirectory.open(dir, true, ""))
        .isInstanceOf(IOException.class)
        .hasMessageContaining(dir.toString())
        .hasMessageMatching(".*(has format|must contain a number).*");

    assertThat(contentOf(dir)).isEqualTo(before);
  }

  @Test
  void upgradesAnOlderFormat() throws IOException {
    NodeId node = start(dir, true, "");
    Files.delete(dir.resolve("format"));

    assertThat(start(dir, true, "")).isEqualTo(node);
    assertThat(dir.resolve("format")).hasContent("3");
  }

  @Test
  void getsEachNewFormatOnlyWithTheClusterAndKeepsIt() throws IOException {
    start(dir, true, "");

    assertThat(DataFormatUpgrader.upgrade(dir, ProtocolVersions.RELEASE_0_2)).isFalse();
    assertThat(dir.resolve("format")).hasContent("3");

    assertThat(DataFormatUpgrader.upgrade(dir, ProtocolVersions.RELEASE_0_3)).isFalse();
    assertThat(dir.resolve("format")).hasContent("5");

    assertThat(DataFormatUpgrader.upgrade(dir, ProtocolVersions.RELEASE_0_4)).isTrue();
    start(dir, true, "");
    assertThat(dir.resolve("format")).hasContent("6");
  }
}
