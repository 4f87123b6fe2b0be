package io.troupe.node.authorization;

import static io.troupe.node.authorization.AuthorizationFixture.VOLUME;
import static io.troupe.node.authorization.AuthorizationFixture.attributes;
import static io.troupe.node.authorization.AuthorizationFixture.nobody;
import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.access.ClientKeyPermissions;
import io.troupe.actors.access.InodePermissions;
import io.troupe.actors.access.PermissionBits;
import io.troupe.actors.ask.AsyncResultCombinators;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.FileTime;
import io.troupe.actors.fs.Name;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.replica.ReplicaCommand;
import io.troupe.actors.replica.StoreSnapshotRequest;
import io.troupe.actors.security.CertificateSubject;
import io.troupe.actors.snapshot.InformedStores;
import io.troupe.actors.snapshot.SnapshotInfo;
import io.troupe.actors.snapshot.SnapshotList;
import io.troupe.actors.snapshot.SnapshotSet;
import io.troupe.actors.volume.SnapshotRequest;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.gateway.relay.ClientRequestEnvelope;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.UUID;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * A user's key reads a file whose directory is closed in snapshot 1, and open in snapshot 2 and
 * now.
 */
final class SnapshotAuthorizationTest {

  private static final long DIRECTORY = 2;
  private static final FileId FILE = new FileId(VOLUME, 3);
  private static final ClientKeyPermissions GRANT =
      ClientKeyPermissions.parse("rw users:1001:2001 groups:1001:2001");

  private record Permissions(int snapshot) implements AuthorizedInodeLookup.ProtectionSource {
    @Override
    public CompletionStage<Result<InodePermissions>> of(FileId file, Name name) {
      int mode =
          file.equals(FILE)
              ? 0100666
              : file.inode() == DIRECTORY && snapshot == 1 ? 040700 : 040755;
      Attributes a = attributes(file.inode(), mode, 0, 0);
      return AsyncResultCombinators.ok(
          new InodePermissions(a, new byte[0], Math.max(1, file.inode() - 1), 0, Optional.empty()));
    }

    @Override
    public AuthorizedInodeLookup.ProtectionSource at(int number) {
      return new Permissions(number);
    }
  }

  private final RequestAuthorizer authorizer = authorizerFor(GRANT);

  private static RequestAuthorizer authorizerFor(ClientKeyPermissions grant) {
    return new RequestAuthorizer(
        new AuthorizedInodeLookup(
            CertificateSubject.newUntrustedClient("pc", grant),
            VOLUME,
            new Permissions(0),
            new SearchPermissionCache(() -> 0),
            true,
            0));
  }

  private static String outcome(CompletionStage<? extends Result<?>> stage) {
    return stage.toCompletableFuture().join() instanceof Result.Failed<?> f
        ? f.errno().name()
        : "ok";
  }

  private String open(int snapshot, int rights) {
    return outcome(
        authorizer.authorize(
            new ClientRequestEnvelope.Use(FILE, OptionalInt.of(1001), rights, nobody(), snapshot)));
  }

  private static ClientRequestEnvelope toVolume(VolumeCommand command) {
    return new ClientRequestEnvelope.ToVolume(FILE.partition(), command);
  }

  private static RequestAllowList.RequiredPrivilege requiredFor(SnapshotRequest request) {
    return RequestAllowList.requiredFor(toVolume(new VolumeCommand.Snapshots(request)));
  }

  private static RequestAllowList.RequiredPrivilege requiredFor(ReplicaCommand command) {
    return RequestAllowList.requiredFor(
        new ClientRequestEnvelope.ToReplica(new OsdId(new UUID(2, 2)), FILE, command));
  }

  @ParameterizedTest
  @CsvSource({"1, EACCES", "2, ok", "-1, EINVAL"})
  void readsFollowThePermissionsOfTheSnapshot(int snapshot, String expected) {
    assertThat(open(0, PermissionBits.READ))
        .as("caches the live search permission")
        .isEqualTo("ok");

    assertThat(
            List.of(
                open(snapshot, PermissionBits.READ),
                outcome(
                    authorizer.authorize(
                        new VolumeCommand.At(
                            snapshot, new VolumeCommand.Describe(FILE.inode(), nobody())))),
                outcome(
                    authorizer.authorize(
                        FILE.inode(),
                        new ReplicaCommand.FindSnapshotExtents(snapshot, 0, 0, nobody())))))
        .containsOnly(expected);
  }

  @Test
  void noFileOfASnapshotOpensForWriting() {
    assertThat(open(2, PermissionBits.WRITE)).isEqualTo("EROFS");
  }

  @Test
  void managingAndScanningNeedAnUnrestrictedKey() {
    assertThat(
            List.of(
                requiredFor(new SnapshotRequest.Remove(1, nobody())),
                requiredFor(new SnapshotRequest.GetInode(1, 1, nobody())),
                requiredFor(new SnapshotRequest.ListRetained(0, nobody())),
                requiredFor(new SnapshotRequest.ScanEntries(1, 0, 0, Optional.empty(), nobody())),
                requiredFor(new ReplicaCommand.FindSnapshotExtents(2, 1, 0, nobody())),
                requiredFor(
                    new ReplicaCommand.Snapshots(
                        new StoreSnapshotRequest.Measure(Optional.empty(), nobody())))))
        .containsOnly(RequestAllowList.RequiredPrivilege.UNLIMITED_GUEST);
  }

  @Test
  void onlyNodesInstallAndTrimSnapshots() {
    assertThat(
            List.of(
                requiredFor(
                    new SnapshotRequest.Install(SnapshotSet.NONE, InformedStores.ALL, nobody())),
                requiredFor(new SnapshotRequest.Thaw(1, nobody())),
                requiredFor(new SnapshotRequest.DescribeRetained(1, nobody())),
                requiredFor(new ReplicaCommand.TrimVersions(1, List.of(), nobody())),
                requiredFor(
                    new ReplicaCommand.Snapshots(
                        new StoreSnapshotRequest.Install(SnapshotSet.NONE, false, nobody()))),
                RequestAllowList.requiredFor(
                    toVolume(
                        new VolumeCommand.At(
                            1, new VolumeCommand.GetProtection(1, Name.NONE, nobody()))))))
        .containsOnly(RequestAllowList.RequiredPrivilege.NODE);
  }

  @Test
  void aPollKeepsItsHolderIdAndIsBoundToTheKey() {
    VolumeCommand passed =
        authorizer
            .authorize(
                new VolumeCommand.Snapshots(
                    new SnapshotRequest.Poll(
                        7, "host", 1, 0, Optional.empty(), true, nobody(), "claimed")))
            .toCompletableFuture()
            .join()
            .orThrow();

    SnapshotRequest.Poll poll = (SnapshotRequest.Poll) ((VolumeCommand.Snapshots) passed).request();
    assertThat(poll.client()).isEqualTo(7);
    assertThat(poll.label()).isEqualTo("host (key pc)");
    assertThat(poll.keyName()).isEqualTo("pc");
  }

  @Test
  void aLeaveIsBoundToTheKey() {
    VolumeCommand passed =
        authorizer
            .authorize(
                new VolumeCommand.Snapshots(new SnapshotRequest.Leave(7, nobody(), "claimed")))
            .toCompletableFuture()
            .join()
            .orThrow();

    assertThat(((SnapshotRequest.Leave) ((VolumeCommand.Snapshots) passed).request()).keyName())
        .isEqualTo("pc");
  }

  @Test
  void theListNamesNoOtherClients() {
    SnapshotList list =
        new SnapshotList(
            List.of(
                new SnapshotInfo(
                    1, "s", FileTime.EPOCH, SnapshotInfo.Origin.MANUAL, List.of("other-host"))),
            0,
            Optional.empty(),
            Optional.of("other-host is busy"),
            Optional.empty());

    Object shown =
        RequestAuthorizer.filterReply(
            GRANT,
            toVolume(new VolumeCommand.Snapshots(new SnapshotRequest.ListAll(nobody()))),
            Result.ok(list));

    assertThat(shown.toString()).contains("name=s").doesNotContain("other-host");
  }

  @Test
  void aReadOnlyKeyTakesNoPartInASnapshot() {
    RequestAuthorizer readOnly =
        authorizerFor(ClientKeyPermissions.parse("ro users:1001:2001 groups:1001:2001"));

    assertThat(
            List.<SnapshotRequest>of(
                new SnapshotRequest.Poll(7, "host", 1, 0, Optional.empty(), false, nobody(), ""),
                new SnapshotRequest.Leave(7, nobody(), "")))
        .extracting(request -> outcome(readOnly.authorize(new VolumeCommand.Snapshots(request))))
        .containsOnly("EROFS");
  }
}
