package io.troupe.mrc.volume;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.delegation.ReservedInodeRange;
import io.troupe.actors.delegation.WriteBackBatchAck;
import io.troupe.actors.directory.ProtocolVersions;
import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Caller;
import io.troupe.actors.fs.FileType;
import io.troupe.actors.fs.Name;
import io.troupe.actors.id.FileId;
import io.troupe.actors.volume.BufferedMetadataChange;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.mrc.namespace.NamespaceReader;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.api.Test;

/** Conflicts in a partition that does not have the volume's root directory. */
final class RemoteLostAndFoundTest {
  private static final long ROOT = FileId.ROOT_INODE;
  private static final Name A = Name.of("a");

  private final SimPartitionedVolume volume =
      new SimPartitionedVolume(new Random(1), 3, ProtocolVersions.RELEASE_0_3);
  private final long directory = volume.directoryIn(2);
  private final ReservedInodeRange reserved =
      volume.<ReservedInodeRange>askAndWait(directory, VolumeCommand.Reserve::new).orThrow();

  /** Sends the create of a file until the MRC has processed it. */
  private void replayCreate(int number) {
    BufferedMetadataChange make =
        new BufferedMetadataChange.Make(
            reserved.at(),
            directory,
            A,
            reserved.first() + number,
            FileType.REGULAR.bits() | 0644,
            0,
            Caller.ROOT,
            Optional.of(reserved.places().get(number)),
            Optional.empty());
    for (int attempt = 0; attempt < 2; attempt++) {
      volume
          .<WriteBackBatchAck>askAndWait(
              directory,
              r ->
                  new VolumeCommand.HandOver(
                      7,
                      number,
                      List.of(make),
                      List.of(),
                      SimActorRefs.session("mount"),
                      r,
                      Optional.empty()))
          .orThrow();
      volume.runFor(1_000);
    }
  }

  private void assertSetAside(int number, long top, String lostAndFound) {
    long inode = reserved.first() + number;
    NamespaceReader namespace = volume.node(directory).namespace();
    long shared = volume.node(top).namespace().target(top, Name.of(lostAndFound));
    long own = namespace.target(shared, Name.of("0"));
    assertThat(namespace.target(own, Name.of(inode + "-a"))).isEqualTo(inode);
  }

  @Test
  void aFileStaysBelowItsTopLevelDirectory() {
    volume.file(directory, A);

    replayCreate(1);

    assertSetAside(1, directory, "lost+found");
  }

  @Test
  void withoutThatDirectoryItGoesBelowTheRootAlsoAfterARestart() {
    volume.upgrade();
    remove(directory);

    replayCreate(1);
    volume.node(directory).losePower();
    replayCreate(2);

    assertSetAside(1, ROOT, "lost+found.2");
    assertSetAside(2, ROOT, "lost+found.2");
  }

  private void remove(long inode) {
    Name name = volume.node(ROOT).namespace().nameOf(inode, ROOT, 0).name().orElseThrow();
    volume.<Done>askAndWait(ROOT, r -> new VolumeCommand.RemoveDirectory(ROOT, name, r)).orThrow();
    volume.runFor(1_000);
  }

  @Test
  void itWaitsUntilAllNodesPlaceTheDirectoryByItsName() {
    remove(directory);

    replayCreate(1);
    assertThat(volume.node(ROOT).namespace().target(ROOT, Name.of("lost+found.2"))).isZero();

    volume.upgrade();
    replayCreate(1);
    assertSetAside(1, ROOT, "lost+found.2");
  }

  @Test
  void theSearchEndsIfTheDirectoryOfAKeyWasRemoved() {
    long ofKey = volume.directoryIn(1);
    remove(ofKey);
    SimPartitionedVolume.Node node = volume.node(directory);
    RemoteLostAndFound remote =
        new RemoteLostAndFound(
            node.id, node.namespace(), node.process, () -> ProtocolVersions.NEWEST);

    assertThat(errnoOf(remote.below(ofKey))).isEqualTo(Errno.EBUSY);
    volume.runFor(1_000);

    assertThat(errnoOf(remote.below(ofKey))).isEqualTo(Errno.ENOENT);
  }

  private static Errno errnoOf(Result<?> result) {
    return ((Result.Failed<?>) result).errno();
  }
}
