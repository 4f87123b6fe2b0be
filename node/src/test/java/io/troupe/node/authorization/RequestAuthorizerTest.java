package io.troupe.node.authorization;

import static io.troupe.node.authorization.AuthorizationFixture.ATTEMPT;
import static io.troupe.node.authorization.AuthorizationFixture.VOLUME;
import static io.troupe.node.authorization.AuthorizationFixture.attributes;
import static io.troupe.node.authorization.AuthorizationFixture.lookup;
import static io.troupe.node.authorization.AuthorizationFixture.nobody;
import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.access.ClientKeyPermissions;
import io.troupe.actors.access.InodePermissions;
import io.troupe.actors.access.PermissionBits;
import io.troupe.actors.access.UidGidMap;
import io.troupe.actors.access.WriteBackAuthorizationContext;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Acl;
import io.troupe.actors.fs.Caller;
import io.troupe.actors.fs.ExpectedInode;
import io.troupe.actors.fs.FileTime;
import io.troupe.actors.fs.FileType;
import io.troupe.actors.fs.Name;
import io.troupe.actors.fs.ReplicaLocation;
import io.troupe.actors.fs.ReplicaLocationList;
import io.troupe.actors.fs.StripingPolicy;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.MasterEpoch;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.quota.Amount;
import io.troupe.actors.quota.InodeQuotaOwnership;
import io.troupe.actors.security.CertificateSubject;
import io.troupe.actors.session.PartitionServerIncarnation;
import io.troupe.actors.volume.AttributeChange;
import io.troupe.actors.volume.BufferedMetadataChange;
import io.troupe.actors.volume.DentryPrecondition;
import io.troupe.actors.volume.RenameMode;
import io.troupe.actors.volume.RequestAttemptContext;
import io.troupe.actors.volume.Requester;
import io.troupe.actors.volume.SessionOpenCount;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.actors.volume.XattrMode;
import io.troupe.gateway.relay.ClientRequestEnvelope;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.UUID;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests authorization for a key that maps the client's users and groups 1001 and 1002 to the
 * cluster's 2001 and 2002.
 */
final class RequestAuthorizerTest {

  private static final long ROOT = FileId.ROOT_INODE;
  private static final int OWN = 2001;
  private static final int OTHER_USER = 3000;
  private static final Name NAME = Name.of("n");

  private static final ReplicaLocationList XLOCS =
      new ReplicaLocationList(
          1,
          List.of(
              new ReplicaLocation(
                  new StripingPolicy(4096, 1), List.of(new OsdId(new UUID(9, 9))))));

  private final Map<Long, InodePermissions> inodes = new HashMap<>();
  private long nanos;
  private final RequestAuthorizer authorizer =
      new RequestAuthorizer(lookup("1001-1002=2001", inodes, () -> nanos));

  RequestAuthorizerTest() {
    put(ROOT, ROOT, FileType.DIRECTORY.bits() | 0755, 0, 0, 0);
  }

  private void put(
      long inode, long parent, int mode, int uid, int gid, long target, Acl.Entry... acl) {
    inodes.put(
        inode,
        new InodePermissions(
            attributes(inode, mode, uid, gid),
            acl.length == 0 ? new byte[0] : new Acl(List.of(acl)).encode(),
            parent,
            target,
            Optional.of(XLOCS)));
  }

  private void file(long inode, long parent, int mode, int uid, int gid, Acl.Entry... acl) {
    put(inode, parent, FileType.REGULAR.bits() | mode, uid, gid, 0, acl);
  }

  private Result<Optional<ReplicaLocationList>> use(long inode, int uid, int rights) {
    return authorizer
        .authorize(
            new ClientRequestEnvelope.Use(
                new FileId(VOLUME, inode), OptionalInt.of(uid), rights, nobody(), 0))
        .toCompletableFuture()
        .join();
  }

  private Result<VolumeCommand.Once> change(int uid, VolumeCommand.Change change) {
    RequestAttemptContext attempt =
        ATTEMPT.by(new Requester("a lie", OptionalInt.of(uid)), List.of());
    return authorizer
        .authorize(new VolumeCommand.Once(attempt, change))
        .toCompletableFuture()
        .join()
        .map(VolumeCommand.Once.class::cast);
  }

  private static String outcome(Result<?> result) {
    return result instanceof Result.Failed<?> f ? f.errno().name() : "ok";
  }

  @ParameterizedTest
  @CsvSource({
    "0600, 2001, 3000, 1001, 6, ok", "0600, 2001, 3000, 1002, 4, EACCES",
        "0600, 2001, 3000, 0, 4, EACCES", "0600, 0, 0, 0, 4, EACCES",
    "0640, 3000, 2002, 1002, 4, ok", "0640, 3000, 2002, 1002, 2, EACCES",
        "0640, 3000, 3000, 1002, 4, EACCES", "0640, 3000, 2002, 5, 4, EACCES",
    "0602, 3000, 3000, 5, 2, ok", "0602, 3000, 3000, 5, 6, EACCES", "0711, 3000, 3000, 1001, 4, ok"
  })
  void openChecksModeBits(String mode, int uid, int gid, int caller, int rights, String expected) {
    file(2, ROOT, Integer.parseInt(mode, 8), uid, gid);

    assertThat(outcome(use(2, caller, rights))).isEqualTo(expected);
  }

  @Test
  void openChecksAclAndMask() {
    file(
        2,
        ROOT,
        0640,
        OTHER_USER,
        OTHER_USER,
        new Acl.Entry(1, 6, 0),
        new Acl.Entry(2, 6, OWN),
        new Acl.Entry(4, 0, 0),
        new Acl.Entry(16, 4, 0),
        new Acl.Entry(32, 0, 0));

    assertThat(
            Stream.of(
                    use(2, 1001, PermissionBits.READ),
                    use(2, 1001, PermissionBits.WRITE),
                    use(2, 1002, PermissionBits.READ))
                .map(RequestAuthorizerTest::outcome))
        .containsExactly("ok", "EACCES", "EACCES");
  }

  @Test
  void revokedSearchPermissionAppliesWithinSeconds() {
    put(2, ROOT, FileType.DIRECTORY.bits() | 0755, OTHER_USER, OTHER_USER, 0);
    put(3, 2, FileType.DIRECTORY.bits() | 0755, OTHER_USER, OTHER_USER, 0);
    file(4, 3, 0644, OTHER_USER, OTHER_USER);
    assertThat(outcome(use(4, 1001, PermissionBits.READ))).isEqualTo("ok");

    put(2, ROOT, FileType.DIRECTORY.bits() | 0700, OTHER_USER, OTHER_USER, 0);
    nanos += Duration.ofSeconds(3).toNanos();

    assertThat(outcome(use(4, 1001, PermissionBits.READ))).isEqualTo("EACCES");
  }

  @ParameterizedTest
  @CsvSource({
    "true, 2, 2001, 0700, ok",
    "true, 2, 3000, 0700, EACCES",
    "true, 2, 3000, 0755, ok",
    "true, 9, 2001, 0700, EACCES",
    "false, 2, 2001, 0700, EROFS"
  })
  void onlyTheOwnerReportsASizeBehindAClosedPath(
      boolean writes, long keyRoot, int owner, String directoryMode, String expected) {
    put(2, ROOT, FileType.DIRECTORY.bits() | Integer.parseInt(directoryMode, 8), 0, 0, 0);
    inodes.put(
        3L,
        new InodePermissions(
            attributes(3, FileType.REGULAR.bits() | 0666, owner, owner).withTrees(List.of(2L)),
            new byte[0],
            2,
            0,
            Optional.of(XLOCS)));
    ClientKeyPermissions grant =
        new ClientKeyPermissions(
            writes,
            Optional.of(new ClientKeyPermissions.Place(VOLUME, keyRoot, "home:/a")),
            authorizer.inodeLookup().grant().users(),
            false);
    RequestAuthorizer restricted =
        new RequestAuthorizer(
            new AuthorizedInodeLookup(
                CertificateSubject.newUntrustedClient("pc", grant),
                VOLUME,
                authorizer.inodeLookup().source(),
                new SearchPermissionCache(() -> 0),
                true,
                0));
    VolumeCommand.Change report =
        new VolumeCommand.ReportSize(
            3, 0, 40, FileTime.EPOCH, false, nobody(), false, Optional.empty());

    assertThat(
            List.of(
                new VolumeCommand.Once(ATTEMPT, report),
                new VolumeCommand.Once(ATTEMPT, new VolumeCommand.Durable(report))))
        .extracting(once -> outcome(restricted.authorize(once).toCompletableFuture().join()))
        .containsOnly(expected);
  }

  @Test
  void lockReclaimChecksOnlyTheFilesPermissions() {
    put(2, ROOT, FileType.DIRECTORY.bits() | 0700, OTHER_USER, OTHER_USER, 0);
    file(3, 2, 0666, OTHER_USER, OTHER_USER);
    file(4, ROOT, 0600, OTHER_USER, OTHER_USER);
    file(5, ROOT, 0600, OWN, OWN);
    List<SessionOpenCount> all =
        LongStream.of(3, 4, 5, 6)
            .mapToObj(inode -> new SessionOpenCount(inode, 1, true, true))
            .toList();

    VolumeCommand passed =
        authorizer
            .authorize(
                new VolumeCommand.Reopen(
                    new PartitionServerIncarnation(new MasterEpoch(1), 1, 0),
                    1,
                    nobody(),
                    all,
                    nobody(),
                    0))
            .toCompletableFuture()
            .join()
            .orThrow();

    assertThat(((VolumeCommand.Reopen) passed).files())
        .extracting(SessionOpenCount::inode)
        .containsExactly(3L, 5L);
  }

  private Result<VolumeCommand> authorized(VolumeCommand command) {
    return authorizer.authorize(command).toCompletableFuture().join();
  }

  @Test
  void writeBackCannotReachBelowAnUnsearchableDirectory() {
    put(2, ROOT, FileType.DIRECTORY.bits() | 0700, OTHER_USER, OTHER_USER, 0);
    put(3, 2, FileType.DIRECTORY.bits() | 0777, OTHER_USER, OTHER_USER, 0);
    put(4, ROOT, FileType.DIRECTORY.bits() | 0777, OTHER_USER, OTHER_USER, 0);
    List<BufferedMetadataChange> changes =
        LongStream.of(3, 4)
            .<BufferedMetadataChange>mapToObj(
                parent ->
                    new BufferedMetadataChange.Unlink(
                        FileTime.EPOCH, parent, NAME, 9, OptionalInt.empty()))
            .toList();
    VolumeCommand.HandOver batch =
        new VolumeCommand.HandOver(
            7,
            1,
            changes,
            List.of(3L, 9L),
            nobody(),
            nobody(),
            Optional.of(new WriteBackAuthorizationContext("rw", List.of(3L), "")));

    VolumeCommand claim =
        authorized(new VolumeCommand.Claim(7, List.of(3L, 4L, 9L), nobody(), 5)).orThrow();
    VolumeCommand once = authorized(new VolumeCommand.Once(ATTEMPT, batch)).orThrow();

    assertThat(((VolumeCommand.Claim) claim).inodes()).containsExactly(4L);
    assertThat(((VolumeCommand.Claim) claim).number()).isEqualTo(5);
    VolumeCommand.HandOver passed = (VolumeCommand.HandOver) ((VolumeCommand.Once) once).command();
    assertThat(passed.restriction())
        .contains(
            new WriteBackAuthorizationContext(
                authorizer.inodeLookup().grant().words(), List.of(4L), ""));
    assertThat(passed.opens()).containsExactly(9L);
    assertThat(outcome(authorized(batch))).as("outside of an attempt").isEqualTo("EINVAL");
  }

  /** Only an attempt carries the key's name to the audit log. */
  @Test
  void unrestrictedKeyCannotSendABatchWithoutAnOperationId() {
    CertificateSubject client =
        CertificateSubject.newUntrustedClient(
            "pc", new ClientKeyPermissions(true, Optional.empty(), Optional.empty(), false));
    AuthorizedInodeLookup limited = authorizer.inodeLookup();
    RequestAuthorizer unlimited =
        new RequestAuthorizer(
            new AuthorizedInodeLookup(
                client, VOLUME, limited.source(), limited.searchPermissions(), true, 0));
    List<BufferedMetadataChange> changes =
        List.of(
            new BufferedMetadataChange.Unlink(FileTime.EPOCH, ROOT, NAME, 9, OptionalInt.empty()));
    VolumeCommand batch =
        new VolumeCommand.HandOver(7, 1, changes, List.of(), nobody(), nobody(), Optional.empty());

    assertThat(outcome(unlimited.authorize(batch).toCompletableFuture().join()))
        .isEqualTo("EINVAL");
  }

  @Test
  void allowancesAreOnlyForAccountsThatTheKeyCanFill() {
    put(2, ROOT, FileType.DIRECTORY.bits() | 0755, OWN, OWN, 0);
    BiFunction<Long, InodeQuotaOwnership, String> allow =
        (inode, scope) ->
            outcome(
                authorized(new VolumeCommand.Allow(7, 1, inode, scope, Amount.ONE_FILE, nobody())));

    assertThat(allow.apply(2L, new InodeQuotaOwnership(OWN, OWN, List.of()))).isEqualTo("ok");
    assertThat(
            List.of(
                allow.apply(ROOT, new InodeQuotaOwnership(OWN, OWN, List.of())),
                allow.apply(2L, new InodeQuotaOwnership(OTHER_USER, OWN, List.of())),
                allow.apply(2L, new InodeQuotaOwnership(OWN, OTHER_USER, List.of())),
                allow.apply(2L, new InodeQuotaOwnership(OWN, OWN, List.of(5L)))))
        .containsOnly("EACCES");
  }

  @Test
  void aUmaskHasNeitherTypeNorPrivileges() {
    assertThat(new Caller(1, 1, 022022).masked()).isEqualTo(022);
  }

  @Test
  void issuesNoWriteCapabilityForAnotherUsersSetuidFile() {
    file(2, ROOT, 04777, 0, 0);

    assertThat(use(2, 1001, PermissionBits.WRITE).orThrow()).isEmpty();
  }

  @Test
  void stickyDirectoryProtectsOtherUsersEntries() {
    put(2, ROOT, FileType.DIRECTORY.bits() | 01777, 0, 0, 3);
    file(3, 2, 0666, OWN, OWN);

    assertThat(outcome(change(1002, new VolumeCommand.Unlink(2, NAME, nobody()))))
        .isEqualTo("EPERM");
    assertThat(
            outcome(
                change(
                    1002,
                    new VolumeCommand.Rename(
                        2, NAME, 2, Name.of("other"), RenameMode.REPLACE, nobody()))))
        .isEqualTo("EPERM");
    VolumeCommand.Link replacing =
        new VolumeCommand.Link(3, 2, NAME, nobody(), Optional.of(ExpectedInode.ANY));
    assertThat(outcome(change(1002, replacing))).isEqualTo("EPERM");
    assertThat(change(1001, replacing).orThrow().attempt().sightings())
        .containsExactly(new DentryPrecondition(2, NAME, 3));
    RequestAttemptContext passed =
        change(1001, new VolumeCommand.Unlink(2, NAME, nobody())).orThrow().attempt();
    assertThat(passed.sightings()).containsExactly(new DentryPrecondition(2, NAME, 3));
    assertThat(passed.requester()).contains(new Requester("pc", OptionalInt.of(OWN)));
  }

  @Test
  void ownerCannotChownOrUseAForeignGroup() {
    file(2, ROOT, 0644, OWN, OTHER_USER);
    Function<AttributeChange, Result<VolumeCommand.Once>> set =
        wanted -> change(1001, new VolumeCommand.SetAttributes(2, wanted, nobody()));

    assertThat(
            Stream.of(
                    AttributeChange.NONE.withUid(1002),
                    AttributeChange.NONE.withUid(0),
                    AttributeChange.NONE.withGid(0),
                    AttributeChange.NONE.withGid(1002))
                .map(set)
                .map(RequestAuthorizerTest::outcome))
        .containsExactly("EPERM", "EPERM", "EPERM", "ok");
    assertThat(
            ((VolumeCommand.SetAttributes)
                    set.apply(AttributeChange.NONE.withMode(02755)).orThrow().command())
                .change()
                .mode())
        .hasValue(0755);
  }

  @Test
  void onlyRootCreatesDevicesAndSetsFileCapabilities() {
    put(2, ROOT, FileType.DIRECTORY.bits() | 0777, OWN, OWN, 0);

    assertThat(
            outcome(
                change(
                    0,
                    new VolumeCommand.MakeNode(
                        2, NAME, FileType.BLOCK_DEVICE.bits(), 1, Caller.ROOT, nobody()))))
        .isEqualTo("EPERM");
    assertThat(
            outcome(
                change(
                    1001,
                    new VolumeCommand.SetXattr(
                        2, Name.of("security.capability"), new byte[1], XattrMode.SET, nobody()))))
        .isEqualTo("EPERM");
    assertThat(
            ((VolumeCommand.MakeNode)
                    change(
                            0,
                            new VolumeCommand.MakeNode(
                                2, NAME, FileType.FIFO.bits(), 0, Caller.ROOT, nobody()))
                        .orThrow()
                        .command())
                .caller())
        .isEqualTo(new Caller(UidGidMap.NOBODY, UidGidMap.NOBODY));
  }

  @Test
  void aFileIsRefusedUntilItsDirectoryIsKnown() {
    file(2, 0, 0644, OTHER_USER, OTHER_USER);
    assertThat(outcome(use(2, 1001, PermissionBits.READ))).isEqualTo("EAGAIN");

    file(2, ROOT, 0644, OTHER_USER, OTHER_USER);
    assertThat(outcome(use(2, 1001, PermissionBits.READ))).isEqualTo("ok");
  }
}
