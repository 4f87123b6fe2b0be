package io.troupe.mrc.namespace;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.delegation.WriteBackBatchAck;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Acl;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.Caller;
import io.troupe.actors.fs.DirectoryEntry;
import io.troupe.actors.fs.FileTime;
import io.troupe.actors.fs.FileType;
import io.troupe.actors.fs.Name;
import io.troupe.actors.fs.ReplicaLocation;
import io.troupe.actors.fs.ReplicaLocationList;
import io.troupe.actors.fs.StripingPolicy;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.volume.AttributeChange;
import io.troupe.actors.volume.BufferedMetadataChange;
import io.troupe.actors.volume.LostAndFoundDirectory;
import io.troupe.actors.volume.RenameMode;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.actors.volume.VolumePolicy;
import io.troupe.actors.volume.XattrMode;
import io.troupe.mrc.placement.DirectoryPlacement;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.UUID;
import java.util.function.Function;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests the replay of a backlog that is flushed after other clients have made changes. */
final class WriteBackBatchReplayTest {
  private static final PartitionId PARTITION = new PartitionId(new VolumeId(new UUID(1, 2)), 0);
  private static final StripingPolicy STRIPING = new StripingPolicy(4096, 1);
  private static final ReplicaLocationList XLOCS =
      new ReplicaLocationList(
          1, List.of(new ReplicaLocation(STRIPING, List.of(new OsdId(new UUID(3, 4))))));
  private static final long ROOT = FileId.ROOT_INODE;
  private static final Name A = Name.of("a");
  private static final Name B = Name.of("b");
  private static final Name C = Name.of("c");
  private static final Name LOST = Name.of("lost+found");
  private static final FileTime ACKNOWLEDGED = new FileTime(110, 0);

  private final InMemoryMetadataRecords records = new InMemoryMetadataRecords();
  private final NamespaceReader namespace = new NamespaceReader(PARTITION, records);
  private final ActorTestKit kit = ActorTestKit.create();
  private final StubBacklogOwner owner = new StubBacklogOwner(false);
  private final ExplicitMtimeTracker explicitMtimes = new ExplicitMtimeTracker();
  private long reserved;
  private long replaySecond = 130;

  @BeforeEach
  void begin() {
    at(100, n -> n.lifecycle().initialize(new VolumePolicy(STRIPING, 0755, 0, 0)));
    reserved = at(100, n -> n.reserve(8, "", 0)).first();
  }

  @AfterEach
  void end() {
    kit.shutdownTestKit();
  }

  private <T> T at(long second, Function<NamespaceWriter, Result<T>> change) {
    UncommittedRecordOverlay overlay = new UncommittedRecordOverlay(records);
    NamespaceWriter writer =
        new NamespaceWriter(
            PARTITION,
            overlay,
            new FileTime(second, 0),
            (inode, replicas) -> Result.ok(XLOCS),
            DirectoryPlacement.WITH_PARENT,
            inode -> false,
            explicitMtimes);
    writer.recordParents(inode -> {});
    T result = change.apply(writer).orThrow();
    records.commit(overlay);
    return result;
  }

  private long create(long second, Name name) {
    return at(second, n -> n.creates().createFile(ROOT, name, 0644, Caller.ROOT, true))
        .file()
        .attributes()
        .inode();
  }

  private void write(long second, long inode) {
    at(
        second,
        n ->
            n.sizes()
                .reportSize(
                    inode, 0, 5, Optional.of(new FileTime(second, 0)), false, Optional.empty()));
  }

  private WriteBackBatchAck flush(long first, BufferedMetadataChange... changes) {
    VolumeCommand.HandOver command =
        new VolumeCommand.HandOver(
            7,
            first,
            List.of(changes),
            List.of(),
            kit.system().ignoreRef(),
            kit.system().ignoreRef(),
            Optional.empty());
    return at(replaySecond, n -> n.replayBacklog(command, owner, Optional.empty()));
  }

  /** Resends the rest after each conflict, as a mount does, and returns the conflicts' numbers. */
  private List<Long> replay(BufferedMetadataChange... changes) {
    List<Long> conflicts = new ArrayList<>();
    for (int done = 0; done < changes.length; ) {
      WriteBackBatchAck ack = flush(done + 1, Arrays.copyOfRange(changes, done, changes.length));
      assertThat(ack.upTo()).isGreaterThan(done);
      done = (int) ack.upTo();
      if (ack.refusedFrom() != 0) {
        conflicts.add(ack.refusedFrom());
      }
    }
    return conflicts;
  }

  private BufferedMetadataChange make(long parent, Name name) {
    return make(parent, name, reserved, FileType.REGULAR, Caller.ROOT);
  }

  private static BufferedMetadataChange make(
      long parent, Name name, long inode, FileType type, Caller caller) {
    return new BufferedMetadataChange.Make(
        ACKNOWLEDGED,
        parent,
        name,
        inode,
        type.bits() | 0644,
        0,
        caller,
        Optional.of(XLOCS).filter(x -> type == FileType.REGULAR),
        Optional.empty());
  }

  private static BufferedMetadataChange size(long inode) {
    return new BufferedMetadataChange.ReportSize(
        ACKNOWLEDGED, inode, 0, 9, ACKNOWLEDGED, false, Optional.empty());
  }

  private static BufferedMetadataChange unlink(Name name, long inode) {
    return new BufferedMetadataChange.Unlink(ACKNOWLEDGED, ROOT, name, inode, OptionalInt.empty());
  }

  private static BufferedMetadataChange rename(Name from, long inode, Name to, long replaced) {
    return new BufferedMetadataChange.Rename(
        ACKNOWLEDGED, ROOT, from, inode, ROOT, to, replaced, OptionalInt.empty());
  }

  /** Returns the paths of all files but directories. */
  private Map<String, Long> names() {
    return namesIn(ROOT, "");
  }

  private Map<String, Long> namesIn(long directory, String prefix) {
    Map<String, Long> found = new HashMap<>();
    for (DirectoryEntry e : namespace.readDirectory(directory, 0, 100).orThrow().entries()) {
      if (e.attributes().isDirectory()) {
        found.putAll(namesIn(e.attributes().inode(), prefix + e.name() + "/"));
      } else {
        found.put(prefix + e.name(), e.attributes().inode());
      }
    }
    return found;
  }

  private static String setAside(long inode, Name name) {
    return "lost+found/0/" + inode + "-" + name;
  }

  @Test
  void appliesEachChangeOnceWithItsOwnTimestamp() {
    BufferedMetadataChange rename =
        new BufferedMetadataChange.Rename(
            ACKNOWLEDGED, ROOT, A, reserved, ROOT, B, 0, OptionalInt.empty());
    flush(1, make(ROOT, A));
    assertThat(flush(1, make(ROOT, A), rename))
        .isEqualTo(new WriteBackBatchAck(2, List.of(), true, 0, false));
    assertThat(namespace.lookup(ROOT, B).orThrow().ctime()).isEqualTo(ACKNOWLEDGED);
    at(140, n -> n.unlinks().unlink(ROOT, B));

    assertThat(flush(1, make(ROOT, A), rename).conflicts()).isEmpty();

    assertThat(names()).isEmpty();
  }

  @Test
  void changesThatDoNotConflictAreAppliedWithoutClaims() {
    long old = create(100, B);
    long others = create(120, C);

    assertThat(replay(make(ROOT, A), size(reserved), unlink(B, old))).isEmpty();

    assertThat(names()).isEqualTo(Map.of("a", reserved, "c", others));
    assertThat(namespace.attributes(ROOT).orThrow().mtime()).isEqualTo(new FileTime(130, 0));
  }

  @Test
  void aFileWhoseNameIsTakenIsSetAsideOnceForItsOwner() {
    long others = create(120, A);
    BufferedMetadataChange[] batch = {
      make(ROOT, A, reserved, FileType.REGULAR, new Caller(1000, 100)),
      size(reserved),
      make(ROOT, B, reserved + 1, FileType.REGULAR, Caller.ROOT)
    };

    assertThat(flush(1, batch).isSetAside()).isTrue();
    assertThat(flush(1, batch).isSetAside()).as("repeated").isTrue();
    assertThat(replay(batch)).containsExactly(1L);

    assertThat(names())
        .isEqualTo(
            Map.of("a", others, "b", reserved + 1, "lost+found/1000/" + reserved + "-a", reserved));
    assertThat(namespace.attributes(reserved).orThrow().sizeBytes()).isEqualTo(9);
    Attributes own = namespace.lookup(namespace.target(ROOT, LOST), Name.of("1000")).orThrow();
    assertThat(List.of(own.uid(), own.mode() & 0777)).containsExactly(1000, 0700);
    assertThat(namespace.garbage(0, 10)).isEmpty();
  }

  @Test
  void aUsersDirectoryIsListedUntilItIsEmpty() {
    create(120, A);
    replay(make(ROOT, A));
    long own = namespace.target(namespace.target(ROOT, LOST), Name.of("0"));
    assertThat(namespace.lostAndFound()).containsExactly(new LostAndFoundDirectory(own, 0, 1));

    at(140, n -> n.renames().rename(own, Name.of(reserved + "-a"), ROOT, B, RenameMode.REPLACE));

    assertThat(namespace.lostAndFound()).isEmpty();
  }

  @Test
  void aDirectoryThatAnotherUserCanReadReceivesNoFile() {
    create(120, A);
    long lost = at(120, n -> n.creates().makeDirectory(ROOT, LOST, 0777, Caller.ROOT)).inode();
    at(120, n -> n.creates().makeDirectory(lost, Name.of("0"), 0700, new Caller(666, 666)));

    replay(make(ROOT, A));

    assertThat(names()).containsEntry("lost+found/0~1/" + reserved + "-a", reserved);
  }

  @Test
  void aSymlinkOrAClosedOrForeignDirectoryDoesNotServeAsLostAndFound() {
    create(120, A);
    at(120, n -> n.creates().makeDirectory(ROOT, LOST, 0700, Caller.ROOT));
    at(
        120,
        n -> n.creates().makeSymlink(ROOT, Name.of("lost+found~1"), new byte[] {'.'}, Caller.ROOT));
    at(
        120,
        n -> n.creates().makeDirectory(ROOT, Name.of("lost+found~2"), 0755, new Caller(666, 666)));

    replay(make(ROOT, A));

    assertThat(names()).containsEntry("lost+found~3/0/" + reserved + "-a", reserved);
  }

  @Test
  void aTemporaryDirectoryDoesNotStayInLostAndFound() {
    create(120, A);

    assertThat(
            replay(
                make(ROOT, A, reserved, FileType.DIRECTORY, Caller.ROOT),
                new BufferedMetadataChange.RemoveDirectory(
                    ACKNOWLEDGED, ROOT, A, reserved, OptionalInt.empty())))
        .containsExactly(1L);

    assertThat(namespace.lostAndFound()).isEmpty();
  }

  @Test
  void aDirectoryIsSetAsideWithItsFiles() {
    create(120, A);

    assertThat(
            replay(
                make(ROOT, A, reserved, FileType.DIRECTORY, Caller.ROOT),
                make(reserved, B, reserved + 1, FileType.REGULAR, Caller.ROOT)))
        .containsExactly(1L);

    assertThat(names()).containsEntry(setAside(reserved, A) + "/b", reserved + 1);
  }

  @Test
  void aTemporaryFileDoesNotStayInLostAndFound() {
    long others = create(120, A);

    assertThat(
            replay(
                make(ROOT, A),
                unlink(A, reserved),
                make(ROOT, A, reserved + 1, FileType.REGULAR, Caller.ROOT),
                rename(A, reserved + 1, B, 0)))
        .containsExactly(1L, 3L);

    assertThat(names()).isEqualTo(Map.of("a", others, "b", reserved + 1));
  }

  @Test
  void aFileWhoseDirectoryIsGoneIsSetAside() {
    long directory = at(100, n -> n.creates().makeDirectory(ROOT, B, 0755, Caller.ROOT)).inode();
    at(120, n -> n.unlinks().removeDirectory(ROOT, B));

    replay(make(directory, A));

    assertThat(names()).isEqualTo(Map.of(setAside(reserved, A), reserved));
  }

  @Test
  void aRenameDoesNotReplaceAFileThatOthersHaveWritten() {
    long file = create(100, A);
    write(120, file);

    assertThat(replay(make(ROOT, B), rename(B, reserved, A, file))).containsExactly(2L);

    assertThat(names()).isEqualTo(Map.of("a", file, setAside(reserved, A), reserved));
  }

  @Test
  void ownChangesDoNotHideALaterWriteFromAnUnlink() {
    long file = create(100, A);
    write(120, file);

    assertThat(replay(rename(A, file, B, 0), size(file), unlink(B, file))).containsExactly(3L);

    assertThat(names()).isEqualTo(Map.of("b", file));
  }

  /** Buffers a change of the attributes that the inode has now. */
  private BufferedMetadataChange set(long inode, AttributeChange change) {
    return new BufferedMetadataChange.SetAttributes(
        ACKNOWLEDGED,
        inode,
        change,
        OptionalInt.empty(),
        Optional.of(change.replacedIn(namespace.attributes(inode).orThrow())));
  }

  private BufferedMetadataChange chmod(long file, int mode) {
    return set(file, AttributeChange.NONE.withMode(mode));
  }

  @Test
  void aBufferedAttributeReplacesNeitherALaterOneNorALaterMode() {
    long file = create(100, A);
    BufferedMetadataChange[] changes = {
      addXattr(file, Name.of("user.a")),
      addXattr(file, Name.of("user.b")),
      addXattr(file, Acl.ACCESS)
    };
    at(120, n -> n.xattrs().setXattr(file, Name.of("user.a"), new byte[1], XattrMode.SET));
    at(120, n -> n.attributes().setAttributes(file, AttributeChange.NONE.withMode(0600)));

    assertThat(replay(changes)).containsExactly(1L, 3L);
    assertThat(namespace.attributes(file).orThrow().mode()).isEqualTo(0100600);
  }

  @Test
  void aBufferedAclProtectsAFileThatOthersHaveWritten() {
    long file = create(100, A);
    BufferedMetadataChange acl = addXattr(file, Acl.ACCESS);
    write(120, file);

    assertThat(replay(acl)).isEmpty();
    assertThat(namespace.attributes(file).orThrow().mode()).isEqualTo(0100670);
  }

  private BufferedMetadataChange addXattr(long file, Name name) {
    // user::rw-, user:7:rwx, group::r--, mask::rwx, other::---
    byte[] acl =
        HexFormat.of()
            .parseHex(
                "0200000001000600ffffffff020007000700000004000400ffffffff10000700ffffffff20000000ffffffff");
    return new BufferedMetadataChange.AddXattr(
        ACKNOWLEDGED,
        file,
        name,
        acl,
        namespace.attributes(file).orThrow().mode(),
        OptionalInt.empty());
  }

  @Test
  void aLaterChmodStays() {
    long file = create(100, A);
    BufferedMetadataChange chmod = chmod(file, 0666);
    at(120, n -> n.attributes().setAttributes(file, AttributeChange.NONE.withMode(0600)));

    assertThat(replay(chmod)).containsExactly(1L);

    assertThat(namespace.attributes(file).orThrow().mode() & 0777).isEqualTo(0600);
  }

  @Test
  void aLaterWriteConflictsWithSetuidAndTimesButNotWithOtherModes() {
    long file = create(100, A);
    BufferedMetadataChange touch = set(file, AttributeChange.NONE.withMtime(ACKNOWLEDGED));
    write(120, file);

    assertThat(replay(chmod(file, 04755), chmod(file, 0600), touch)).containsExactly(1L, 3L);

    Attributes after = namespace.attributes(file).orThrow();
    assertThat(after.mode() & FileType.PERMISSION_MASK).isEqualTo(0600);
    assertThat(after.mtime()).isEqualTo(new FileTime(120, 0));
  }

  @Test
  void aFileThatAnotherEvictedMountMayHaveWrittenIsNeitherMadeSetuidNorRemoved() {
    long file = create(100, A);
    owner.revoked.add(file);

    assertThat(replay(chmod(file, 04755), chmod(file, 0600), unlink(A, file)))
        .containsExactly(1L, 3L);

    assertThat(names()).isEqualTo(Map.of("a", file));
  }

  @Test
  void anUnlinkThatOutlivesTheRecordsOfEvictedMountsIsSkipped() {
    long file = create(100, A);
    replaySecond += BufferedMetadataChange.KEPT.toSeconds();

    assertThat(replay(unlink(A, file))).containsExactly(1L);

    assertThat(names()).isEqualTo(Map.of("a", file));
  }

  @Test
  void aChownAndUtimesApplyAfterALaterChangeOfOtherAttributes() {
    long directory = at(100, n -> n.creates().makeDirectory(ROOT, A, 0755, Caller.ROOT)).inode();
    FileTime old = new FileTime(5, 0);
    BufferedMetadataChange chown = set(directory, AttributeChange.NONE.withUid(7));
    BufferedMetadataChange touch = set(directory, AttributeChange.NONE.withMtime(old));
    at(120, n -> n.attributes().setAttributes(directory, AttributeChange.NONE.withMode(0700)));

    assertThat(replay(chown, touch)).isEmpty();

    Attributes after = namespace.attributes(directory).orThrow();
    assertThat(List.of(after.uid(), after.mode() & 0777)).containsExactly(7, 0700);
    assertThat(List.of(after.mtime(), after.ctime())).containsExactly(old, new FileTime(130, 0));
  }

  @Test
  void aChownConflictsWithALaterChownOrSetuid() {
    long owned = create(100, A);
    long setuid = create(100, B);
    AttributeChange chown = AttributeChange.NONE.withUid(7);
    BufferedMetadataChange[] batch = {set(owned, chown), set(setuid, chown)};
    at(120, n -> n.attributes().setAttributes(owned, AttributeChange.NONE.withUid(8)));
    at(120, n -> n.attributes().setAttributes(setuid, AttributeChange.NONE.withMode(04755)));

    assertThat(replay(batch)).containsExactly(1L, 2L);

    assertThat(namespace.attributes(owned).orThrow().uid()).isEqualTo(8);
    assertThat(namespace.attributes(setuid).orThrow().uid()).isZero();
  }

  @Test
  void aNameThatOthersHaveRemovedIsNoConflict() {
    long removed = create(100, A);
    long replaced = create(100, B);
    at(120, n -> n.unlinks().unlink(ROOT, A));
    at(120, n -> n.unlinks().unlink(ROOT, B));

    assertThat(replay(unlink(A, removed), make(ROOT, C), rename(C, reserved, B, replaced)))
        .isEmpty();

    assertThat(names()).isEqualTo(Map.of("b", reserved));
  }

  @Test
  void aFileSurvivesAMoveByLinkAndUnlinkToATakenName() {
    long file = create(100, A);
    long others = create(120, B);

    replay(
        new BufferedMetadataChange.Link(ACKNOWLEDGED, ROOT, B, file, OptionalInt.empty()),
        unlink(A, file));

    assertThat(names()).isEqualTo(Map.of("b", others, setAside(file, B), file));
  }

  @Test
  void aDirectoryThatOthersHaveFilledIsNotRemoved() {
    long empty = at(100, n -> n.creates().makeDirectory(ROOT, A, 0755, Caller.ROOT)).inode();
    long filled = at(100, n -> n.creates().makeDirectory(ROOT, B, 0755, Caller.ROOT)).inode();
    at(120, n -> n.creates().createFile(filled, A, 0644, Caller.ROOT, true));

    assertThat(
            replay(
                new BufferedMetadataChange.RemoveDirectory(
                    ACKNOWLEDGED, ROOT, B, filled, OptionalInt.empty()),
                new BufferedMetadataChange.RemoveDirectory(
                    ACKNOWLEDGED, ROOT, A, empty, OptionalInt.empty())))
        .containsExactly(1L);

    assertThat(names()).containsOnlyKeys("b/a");
    assertThat(namespace.target(ROOT, A)).isZero();
  }

  @Test
  void aNumberThatWasNeverReservedIsRefusedAndTheOriginalKept() {
    long original = create(100, B);
    reserved += 100;

    assertThat(replay(make(ROOT, A), unlink(B, original))).containsExactly(1L, 2L);

    assertThat(names()).isEqualTo(Map.of("b", original));
    assertThat(namespace.garbage(0, 10)).isEmpty();
  }

  @Test
  void directAndBufferedUtimensBothSupersedeAnEarlierWrite() {
    long direct = create(100, A);
    long buffered = create(100, B);
    AttributeChange utimens = AttributeChange.NONE.withMtime(new FileTime(5, 0));
    var request = new VolumeCommand.SetAttributes(direct, utimens, kit.system().ignoreRef());

    at(110, n -> n.apply(request, Optional.empty()).map(_ -> direct));
    flush(
        1,
        new BufferedMetadataChange.SetAttributes(
            ACKNOWLEDGED, buffered, utimens, OptionalInt.empty(), Optional.empty()));

    for (long inode : List.of(direct, buffered)) {
      assertThat(secondOfMtimeAfterWrite(inode, 109)).isEqualTo(5);
      assertThat(secondOfMtimeAfterWrite(inode, 111)).isEqualTo(111);
    }
  }

  private long secondOfMtimeAfterWrite(long inode, long second) {
    var report =
        new BufferedMetadataChange.ReportSize(
                ACKNOWLEDGED, inode, 0, second, new FileTime(second, 0), false, Optional.empty())
            .asChange(kit.system().ignoreRef());
    at(140, n -> n.apply(report, new ChangeOrigin.Direct(true)).map(_ -> inode));
    return namespace.attributes(inode).orThrow().mtime().seconds();
  }
}
