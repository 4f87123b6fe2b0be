package io.troupe.mrc.namespace;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import io.troupe.actors.access.ClientKeyPermissions;
import io.troupe.actors.access.UidGidMap;
import io.troupe.actors.access.WriteBackAuthorizationContext;
import io.troupe.actors.audit.AuditEntry;
import io.troupe.actors.audit.AuditEntry.Action;
import io.troupe.actors.delegation.ReservedInodeRange;
import io.troupe.actors.delegation.WriteBackBatchAck;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.Caller;
import io.troupe.actors.fs.FileTime;
import io.troupe.actors.fs.FileType;
import io.troupe.actors.fs.Name;
import io.troupe.actors.fs.ReplicaLocationList;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.quota.Account;
import io.troupe.actors.quota.Amount;
import io.troupe.actors.quota.InodeQuotaOwnership;
import io.troupe.actors.volume.AttributeChange;
import io.troupe.actors.volume.BufferedMetadataChange;
import io.troupe.actors.volume.RenameMode;
import io.troupe.actors.volume.Requester;
import io.troupe.actors.volume.VolumeCommand;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.UUID;
import java.util.stream.Stream;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.RootActorPath;
import org.apache.pekko.actor.testkit.typed.internal.FunctionRef;
import org.apache.pekko.actor.typed.ActorRef;
import org.junit.jupiter.api.Test;
import scala.runtime.BoxedUnit;

/** Deferred changes are authorized, charged and audited as direct ones are. */
final class WriteBackChangePipelineTest {
  private static final long ROOT = NamespaceFixture.ROOT;
  private static final long HOLDER = 7;
  private static final int FILE = FileType.REGULAR.bits() | 0644;
  private static final int DIRECTORY = FileType.DIRECTORY.bits() | 0755;
  private static final UidGidMap MAP = UidGidMap.parse("1001-1002=2001");
  private static final String GRANT =
      new ClientKeyPermissions(
              true, Optional.empty(), Optional.of(new ClientKeyPermissions.Users(MAP, MAP)), false)
          .words();
  private static final Caller ALICE = new Caller(1001, 1001);
  private static final InodeQuotaOwnership OF_ALICE =
      new InodeQuotaOwnership(2001, 2001, List.of());
  private static final Name A = Name.of("a");
  private static final Name B = Name.of("b");
  private static final Name LOST = Name.of("lost+found");

  private final NamespaceFixture volume = new NamespaceFixture();
  private final long shared = volume.directory("shared");
  private final long first = volume.commit(n -> n.reserve(8, GRANT, 0)).first();
  private long next = 1;
  private boolean hasClaims = true;

  WriteBackChangePipelineTest() {
    volume.commit(n -> n.attributes().setAttributes(shared, AttributeChange.NONE.withMode(01777)));
  }

  private static <T> ActorRef<T> nobody() {
    return new FunctionRef<>(
        new RootActorPath(Address.apply("pekko", "test"), "/").child("nobody"),
        (message, self) -> BoxedUnit.UNIT);
  }

  private WriteBackBatchAck flush(
      long number,
      Optional<WriteBackAuthorizationContext> restriction,
      BufferedMetadataChange... changes) {
    VolumeCommand.HandOver batch =
        new VolumeCommand.HandOver(
            HOLDER, number, List.of(changes), List.of(), nobody(), nobody(), restriction);
    WriteBackBatchAck taken =
        volume.commit(
            n -> {
              n.recordParents(inode -> {});
              return n.replayBacklog(batch, new StubBacklogOwner(hasClaims), Optional.of("pc"));
            });
    next = taken.upTo() + 1;
    return taken;
  }

  private static Optional<WriteBackAuthorizationContext> reaching(Long... inodes) {
    return Optional.of(new WriteBackAuthorizationContext(GRANT, List.of(inodes), ""));
  }

  /** Resends the rest after each conflict, and returns the conflicts. */
  private List<String> restricted(BufferedMetadataChange... changes) {
    List<String> conflicts = new ArrayList<>();
    long start = next;
    for (int done = 0; done < changes.length; done = (int) (next - start)) {
      BufferedMetadataChange[] rest = Arrays.copyOfRange(changes, done, changes.length);
      conflicts.addAll(flush(next, reaching(ROOT, shared), rest).conflicts());
      assertThat(next).isGreaterThan(start + done);
    }
    return conflicts;
  }

  /** Returns Alice's file in the lost+found of a directory. */
  private Attributes setAside(long top, long inode, Name name) {
    long lost = volume.namespace().target(top, LOST);
    long own = volume.namespace().target(lost, Name.of("2001"));
    return volume.namespace().lookup(own, Name.of(inode + "-" + name)).orThrow();
  }

  /** Returns Alice's file in the volume's quarantine, which must be closed to her. */
  private Attributes quarantined(long inode, Name name) {
    long lost = volume.namespace().target(ROOT, LOST);
    assertThat(exists(lost, Name.of("2001"))).isFalse();
    Attributes quarantine = volume.namespace().lookup(lost, Name.of("quarantine")).orThrow();
    assertThat(quarantine.uid()).isZero();
    assertThat(quarantine.mode() & 0777).isEqualTo(0700);
    long own = volume.namespace().target(quarantine.inode(), Name.of("2001"));
    return volume.namespace().lookup(own, Name.of(inode + "-" + name)).orThrow();
  }

  private BufferedMetadataChange.Make make(long parent, Name name, long inode, int mode) {
    return new BufferedMetadataChange.Make(
        volume.now(),
        parent,
        name,
        inode,
        mode,
        0,
        ALICE,
        Optional.of(NamespaceFixture.XLOCS).filter(x -> mode != DIRECTORY),
        Optional.empty());
  }

  private BufferedMetadataChange unlink(long parent, Name name, long inode, int uid) {
    return new BufferedMetadataChange.Unlink(
        volume.now(), parent, name, inode, OptionalInt.of(uid));
  }

  private boolean exists(long parent, Name name) {
    return volume.namespace().lookup(parent, name) instanceof Result.Ok<Attributes>;
  }

  private List<AuditEntry> log() {
    return volume.namespace().audit(1).entries();
  }

  private void limit(Amount limit) {
    volume.commit(
        n -> {
          n.accounts().setLimit(Account.ofUser(2001), limit);
          return Result.ok(n.accounts().countMore(100));
        });
  }

  private Amount allow(long number, Amount wanted) {
    return volume.commit(
        n ->
            n.allowances()
                .grant(
                    new VolumeCommand.Allow(HOLDER, number, shared, OF_ALICE, wanted, nobody())));
  }

  private QuotaBalance balance() {
    return volume.namespace().quotas().balance(Account.ofUser(2001));
  }

  @Test
  void auditsEachChangeOnceWithItsUserAndTime() {
    FileTime called = volume.now();
    BufferedMetadataChange[] batch = {make(shared, A, first, FILE), unlink(shared, A, first, 1002)};

    flush(1, Optional.empty(), batch[0]);
    flush(1, Optional.empty(), batch);
    flush(1, Optional.empty(), batch);

    assertThat(log())
        .extracting(AuditEntry::action, AuditEntry::by, AuditEntry::at, AuditEntry::errno)
        .containsExactly(
            tuple(Action.CREATE, new Requester("pc", OptionalInt.of(1001)), called, 0),
            tuple(Action.UNLINK, new Requester("pc", OptionalInt.of(1002)), called, 0));
    assertThat(log().getFirst().to()).contains(AuditEntry.Target.of(first));
  }

  @Test
  void aClientCannotBackdateAuditEntries() {
    flush(
        1,
        Optional.empty(),
        new BufferedMetadataChange.SetAttributes(
            new FileTime(5, 0),
            shared,
            AttributeChange.NONE.withMode(0700),
            OptionalInt.empty(),
            Optional.empty()));

    assertThat(log())
        .extracting(AuditEntry::at, AuditEntry::detail)
        .containsExactly(tuple(volume.now(), "mode=0700 called=5"));
  }

  @Test
  void aRestrictedKeyBuildsOnWhatItsBatchCreates() {
    assertThat(restricted(make(shared, A, first, DIRECTORY), make(first, B, first + 1, FILE)))
        .isEmpty();

    Attributes file = volume.namespace().lookup(first, B).orThrow();
    assertThat(List.of(file.uid(), file.gid())).containsOnly(2001);
    assertThat(log()).extracting(e -> e.by().uid()).containsOnly(OptionalInt.of(2001));
  }

  @Test
  void eachChangeIsAuthorizedAgainstTheChangesBeforeIt() {
    assertThat(restricted(make(ROOT, A, first, FILE))).hasSize(1);
    List<String> conflicts =
        restricted(
            make(shared, A, first + 1, FILE),
            unlink(shared, A, first + 1, 1002),
            new BufferedMetadataChange.SetAttributes(
                volume.now(),
                first + 1,
                AttributeChange.NONE.withUid(1002),
                OptionalInt.of(1001),
                Optional.empty()));

    assertThat(conflicts).hasSize(2);
    assertThat(log())
        .extracting(AuditEntry::errno)
        .containsExactly(Errno.EACCES.code(), 0, Errno.EPERM.code(), Errno.EACCES.code());
    assertThat(exists(ROOT, A)).isFalse();
    assertThat(volume.namespace().lookup(shared, A).orThrow().uid()).isEqualTo(2001);
  }

  @Test
  void announcingAnExistingInodeDoesNotMakeItReachable() {
    long hidden = volume.commit(n -> n.creates().makeDirectory(ROOT, B, 0777, Caller.ROOT)).inode();
    BufferedMetadataChange[] batch = {
      make(shared, A, hidden, DIRECTORY), make(hidden, A, first, FILE)
    };

    assertThat(restricted(batch)).hasSize(2);
    WriteBackBatchAck repeated =
        flush(2, reaching(shared), batch[0], make(hidden, A, first + 1, FILE));

    assertThat(repeated.upTo()).isEqualTo(2);
    assertThat(exists(hidden, A)).isFalse();
  }

  @Test
  void aRefusalDoesNotRevealWhetherANameExists() {
    long file = volume.file("a");

    assertThat(restricted(unlink(ROOT, A, file, 1001), unlink(ROOT, B, file, 1001)))
        .hasSize(2)
        .allMatch(why -> why.contains("EACCES"));
  }

  @Test
  void restrictedKeyUsesOnlyItsReservedInodesAndLocationsOnce() {
    long ofOthers = volume.commit(n -> n.reserve(8, "", 0)).first();
    long ofOtherKey = volume.commit(n -> n.reserve(8, "rw", 0)).first();
    ReplicaLocationList elsewhere = new ReplicaLocationList(9, NamespaceFixture.XLOCS.replicas());
    restricted(
        make(shared, B, first, DIRECTORY),
        new BufferedMetadataChange.RemoveDirectory(
            volume.now(), shared, B, first, OptionalInt.of(1001)));

    List<String> conflicts =
        restricted(
            make(shared, A, first, FILE),
            make(shared, A, ofOthers, FILE),
            make(shared, A, ofOtherKey, FILE),
            new BufferedMetadataChange.Make(
                volume.now(),
                shared,
                A,
                first + 1,
                FILE,
                0,
                ALICE,
                Optional.of(elsewhere),
                Optional.empty()));

    assertThat(conflicts).hasSize(4).allMatch(why -> why.contains("is not reserved"));
    assertThat(exists(shared, A) || exists(shared, B)).isFalse();
    assertThat(volume.namespace().garbage(0, 10)).isEmpty();
    assertThat(volume.namespace().reservation(first + 1, GRANT).orThrow().places()).hasSize(7);
  }

  @Test
  void usingAReservationRemovesTheMountsEarlierOnes() {
    long second = volume.commit(n -> n.reserve(8, GRANT, first + 7)).first();
    long third = volume.commit(n -> n.reserve(8, GRANT, second + 7)).first();

    assertThat(restricted(make(shared, A, first, FILE), make(shared, B, third, FILE))).isEmpty();

    assertThat(
            Stream.of(first + 1, second, third, third + 1)
                .map(
                    inode ->
                        volume.namespace().reservation(inode, GRANT)
                            instanceof Result.Ok<ReservedInodeRange>))
        .containsExactly(false, false, false, true);
  }

  @Test
  void malformedChangesAreDropped() {
    List<String> conflicts =
        restricted(
            make(shared, A, first, 0644),
            make(shared, Name.NONE, first + 1, FILE),
            make(shared, A, first + 2, FileType.SYMLINK.bits()),
            new BufferedMetadataChange.Link(
                new FileTime(Long.MAX_VALUE, -1), shared, A, shared, OptionalInt.empty()));

    assertThat(conflicts).hasSize(4);
    assertThat(exists(shared, A)).isFalse();
  }

  @Test
  void anAllowanceCountsAsTakenUntilItIsUsedOrReturned() {
    limit(new Amount(400, 8));
    VolumeCommand.Writer writer = new VolumeCommand.Writer(first, 1, 1);

    assertThat(allow(1, new Amount(100, 2))).isEqualTo(new Amount(100, 2));
    assertThat(allow(1, new Amount(100, 2))).as("repeated").isEqualTo(new Amount(100, 2));
    assertThat(allow(2, new Amount(100, 2))).as("near the limit").isEqualTo(Amount.NONE);
    restricted(
        make(shared, A, first, FILE),
        new BufferedMetadataChange.Vouch(volume.now(), writer, 60),
        new BufferedMetadataChange.ReportSize(
            volume.now(), first, 0, 40, volume.now(), false, Optional.empty()));
    assertThat(balance().used()).isEqualTo(new Amount(40, 1));
    assertThat(balance().consumed()).isEqualTo(new Amount(100, 2));

    volume.commit(n -> n.allowances().release(HOLDER, 1));
    assertThat(balance().consumed()).isEqualTo(new Amount(60, 1));
    restricted(
        new BufferedMetadataChange.ReturnVoucher(
            volume.now(), new VolumeCommand.Writer(first, 1, 2), 40));
    assertThat(balance().consumed()).isEqualTo(new Amount(40, 1));
  }

  @Test
  void aLoweredLimitSetsAsideOnlyWhatNoAllowanceOfARestrictedKeyCovers() {
    limit(new Amount(0, 8));
    allow(1, new Amount(0, 2));
    limit(new Amount(0, 1));

    List<String> conflicts =
        restricted(
            make(shared, A, first, FILE),
            make(shared, B, first + 1, FILE),
            make(shared, Name.of("c"), first + 2, FILE));

    assertThat(conflicts).singleElement().asString().contains("the new c", "EDQUOT");
    assertThat(exists(shared, B)).isTrue();
    assertThat(setAside(shared, first + 2, Name.of("c")).uid()).isEqualTo(2001);
    assertThat(balance().consumed().files()).as("with her directory").isEqualTo(4);
  }

  @Test
  void aKeyCannotExceedAQuotaWithoutBoundThroughLostAndFound() {
    Amount all = new Amount(0, LostAndFound.MAX_RESTRICTED_OVERDRAFT - 1);
    limit(Amount.ONE_FILE);
    volume.commit(
        n -> {
          n.accounts().change(Account.ofUser(2001), b -> b.plusUsage(all, Amount.NONE));
          return NamespaceReader.done();
        });
    restricted(make(shared, A, first, FILE));
    long own = volume.namespace().target(volume.namespace().target(shared, LOST), Name.of("2001"));
    volume.commit(
        n -> n.renames().rename(own, Name.of(first + "-a"), shared, A, RenameMode.REPLACE));

    assertThat(flush(2, reaching(shared), make(shared, B, first + 1, FILE)).upTo()).isOne();
    limit(Amount.NONE);
    assertThat(restricted(make(shared, B, first + 1, FILE))).isEmpty();
  }

  @Test
  void afterALostPermissionAFileIsSetAsideWithItsSize() {
    volume.commit(n -> n.attributes().setAttributes(shared, AttributeChange.NONE.withMode(0700)));

    List<String> conflicts =
        restricted(
            make(shared, A, first, FILE),
            new BufferedMetadataChange.ReportSize(
                volume.now(), first, 0, 40, volume.now(), false, Optional.empty()));

    assertThat(conflicts).singleElement().asString().contains("EACCES");
    assertThat(quarantined(first, A).sizeBytes()).isEqualTo(40);
    assertThat(log().getFirst().detail()).contains("kept=lost+found");
  }

  private BufferedMetadataChange size(long inode, long bytes) {
    return new BufferedMetadataChange.ReportSize(
        volume.now(), inode, 0, bytes, volume.now(), false, Optional.empty());
  }

  @Test
  void anUnreachableFileGetsEachSizeFromItsOwner() {
    restricted(make(shared, A, first, FILE));
    volume.commit(n -> n.attributes().setAttributes(shared, AttributeChange.NONE.withMode(0700)));
    hasClaims = false;

    assertThat(restricted(size(first, 40), size(first, 50))).isEmpty();

    assertThat(volume.namespace().attributes(first).orThrow().sizeBytes()).isEqualTo(50);
  }

  @Test
  void anotherUsersUnreachableFileGetsItsSizeOnlyFromAWriterWithAClaim() {
    long readOnly =
        volume.commit(n -> n.creates().makeNode(shared, A, FILE, 0, Caller.ROOT)).inode();
    long writable =
        volume.commit(n -> n.creates().makeNode(shared, B, FILE | 0666, 0, Caller.ROOT)).inode();
    volume.commit(n -> n.attributes().setAttributes(shared, AttributeChange.NONE.withMode(0700)));

    restricted(size(readOnly, 40), size(writable, 40));
    hasClaims = false;
    restricted(size(writable, 50));

    assertThat(volume.namespace().attributes(readOnly).orThrow().sizeBytes()).isZero();
    assertThat(volume.namespace().attributes(writable).orThrow().sizeBytes()).isEqualTo(40);
  }

  @Test
  void aConflictGivesAKeyADirectoryOnlyWhereItMayCreateOne() {
    long missing = first + 7;

    restricted(
        make(shared, A, first, FILE),
        make(shared, A, first + 1, FILE),
        make(ROOT, A, first + 2, FILE),
        make(missing, A, first + 3, FILE));

    assertThat(
            List.of(
                setAside(shared, first + 1, A),
                quarantined(first + 2, A),
                quarantined(first + 3, A)))
        .extracting(Attributes::uid)
        .containsOnly(2001);
  }

  @Test
  void aQuarantinedFileKeepsItsDataAndItsOnlyName() {
    long file = first + 1;

    restricted(
        make(ROOT, A, first, DIRECTORY),
        make(first, A, file, FILE),
        size(file, 40),
        new BufferedMetadataChange.Link(volume.now(), first, B, file, OptionalInt.of(1001)),
        unlink(first, A, file, 1001));

    assertThat(volume.namespace().lookup(quarantined(first, A).inode(), A).orThrow())
        .extracting(Attributes::nlink, Attributes::sizeBytes)
        .containsExactly(1, 40L);
  }

  @Test
  void aDirectoryThatIsRenamedOutOfQuarantineGetsItsLaterChanges() {
    restricted(make(ROOT, A, first, DIRECTORY));
    BufferedMetadataChange publish =
        new BufferedMetadataChange.Rename(
            volume.now(), ROOT, A, first, shared, B, 0, OptionalInt.of(1001));
    BufferedMetadataChange later = make(first, A, first + 1, FILE);

    assertThat(flush(2, reaching(ROOT, shared), publish, later).upTo()).isEqualTo(2);
    assertThat(flush(3, reaching(first), later).conflicts()).isEmpty();

    assertThat(exists(volume.namespace().target(shared, B), A)).isTrue();
  }

  @Test
  void aQuarantinedFileCanBePublishedByALink() {
    restricted(make(ROOT, A, first, FILE));
    BufferedMetadataChange publish =
        new BufferedMetadataChange.Link(volume.now(), shared, B, first, OptionalInt.of(1001));

    WriteBackBatchAck ack = flush(2, reaching(shared), publish, size(first, 40));

    assertThat(ack.upTo()).isEqualTo(2);
    assertThat(volume.namespace().target(shared, B)).isEqualTo(first);
  }

  @Test
  void aKeyCannotMoveOrLinkAForbiddenFileIntoLostAndFound() {
    long file = volume.file("a");
    OptionalInt alice = OptionalInt.of(1001);

    flush(
        1,
        reaching(ROOT, file),
        new BufferedMetadataChange.Link(volume.now(), ROOT, B, file, alice));
    flush(
        2,
        reaching(ROOT, file),
        new BufferedMetadataChange.Rename(volume.now(), ROOT, A, file, ROOT, B, 0, alice));

    assertThat(volume.namespace().lookup(ROOT, A).orThrow().nlink()).isOne();
    assertThat(exists(ROOT, LOST)).isFalse();
  }

  @Test
  void anotherUsersDirectoryStaysClosedInLostAndFound() {
    restricted(make(ROOT, A, first, DIRECTORY));
    Caller other = new Caller(3000, 3000);
    long closed = volume.commit(n -> n.creates().makeDirectory(first, A, 0700, other)).inode();
    long inner = volume.commit(n -> n.creates().makeDirectory(closed, A, 0777, other)).inode();

    assertThat(restricted(make(first, B, first + 1, FILE))).isEmpty();
    assertThat(restricted(make(inner, B, first + 2, FILE))).hasSize(1);

    assertThat(exists(inner, B)).isFalse();
  }

  @Test
  void aKeyForASubtreeGetsItsOwnLostAndFound() {
    volume.commit(n -> n.addToSubtree(shared, ROOT, List.of(shared)));
    String grant =
        new ClientKeyPermissions(
                true,
                Optional.of(
                    new ClientKeyPermissions.Place(new VolumeId(new UUID(1, 2)), shared, "shared")),
                Optional.of(new ClientKeyPermissions.Users(MAP, MAP)),
                false)
            .words();
    long inode = volume.commit(n -> n.reserve(8, grant, 0)).first();

    flush(
        1,
        Optional.of(new WriteBackAuthorizationContext(grant, List.of(), "")),
        make(ROOT, A, inode, FILE));

    assertThat(setAside(shared, inode, A).trees()).containsExactly(shared);
    assertThat(exists(ROOT, LOST)).isFalse();
  }
}
