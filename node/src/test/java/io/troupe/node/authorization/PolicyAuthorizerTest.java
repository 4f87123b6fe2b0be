package io.troupe.node.authorization;

import static io.troupe.node.authorization.AuthorizationFixture.ATTEMPT;
import static io.troupe.node.authorization.AuthorizationFixture.attributes;
import static io.troupe.node.authorization.AuthorizationFixture.lookup;
import static io.troupe.node.authorization.AuthorizationFixture.nobody;
import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.access.InodePermissions;
import io.troupe.actors.access.WriteBackAuthorizationContext;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.Caller;
import io.troupe.actors.fs.FileTime;
import io.troupe.actors.fs.FileType;
import io.troupe.actors.fs.Name;
import io.troupe.actors.policy.AccessOperation;
import io.troupe.actors.policy.AccessRequest;
import io.troupe.actors.policy.AuthorizationPolicy;
import io.troupe.actors.policy.LoadedPolicy;
import io.troupe.actors.policy.PolicyGuard;
import io.troupe.actors.policy.PolicyKind;
import io.troupe.actors.policy.PolicyRegistry;
import io.troupe.actors.volume.BufferedMetadataChange;
import io.troupe.actors.volume.RenameMode;
import io.troupe.actors.volume.VolumeCommand;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Predicate;
import org.junit.jupiter.api.Test;

/**
 * Tests the questions to a policy, for a key that maps the client's user 1001 to the cluster's
 * 2001.
 */
final class PolicyAuthorizerTest {

  private static final long DIRECTORY = 2;
  private static final long NEW_INODE = 3;

  private static final Caller CALLER = new Caller(1001, 1001);

  private final List<AccessRequest> asked = new CopyOnWriteArrayList<>();

  private Optional<PolicyGuard<AuthorizationPolicy>> loaded(Predicate<AccessRequest> rule) {
    return loaded(rule, Duration.ofMinutes(1));
  }

  private Optional<PolicyGuard<AuthorizationPolicy>> loaded(
      Predicate<AccessRequest> rule, Duration timeout) {
    AuthorizationPolicy policy =
        new AuthorizationPolicy() {
          @Override
          public String name() {
            return "own";
          }

          @Override
          public boolean permits(AccessRequest request) {
            return asked.add(request) && rule.test(request);
          }
        };
    return new PolicyRegistry(
            List.of(new LoadedPolicy(PolicyKind.AUTHORIZATION, "own", policy, "Own.java", "00")),
            timeout,
            System::nanoTime)
        .find(AuthorizationPolicy.class, "own");
  }

  private static Result<VolumeCommand> authorize(
      Optional<PolicyGuard<AuthorizationPolicy>> guard, VolumeCommand command) {
    Attributes directory =
        attributes(DIRECTORY, FileType.DIRECTORY.bits() | 0777, 0, 0).withTrees(List.of(DIRECTORY));
    AuthorizedInodeLookup lookup =
        lookup(
            "1001=2001",
            Map.of(DIRECTORY, new InodePermissions(directory, new byte[0], 1, 0, Optional.empty())),
            () -> 0);
    return new PolicyAuthorizer(new VolumeAuthorization("home", "own", guard), lookup)
        .authorize(command, command)
        .toCompletableFuture()
        .join();
  }

  private static VolumeCommand batch(BufferedMetadataChange... changes) {
    return new VolumeCommand.Once(
        ATTEMPT,
        new VolumeCommand.HandOver(
            7,
            1,
            List.of(changes),
            List.of(),
            nobody(),
            nobody(),
            Optional.of(new WriteBackAuthorizationContext("rw", List.of(), ""))));
  }

  private static BufferedMetadataChange mkdir(long parent, long inode) {
    return new BufferedMetadataChange.Make(
        FileTime.EPOCH,
        parent,
        Name.of("d"),
        inode,
        FileType.DIRECTORY.bits() | 0755,
        0,
        CALLER,
        Optional.empty(),
        Optional.empty());
  }

  private static Errno errno(Result<?> result) {
    return ((Result.Failed<?>) result).errno();
  }

  @Test
  void aMissingPolicyRefusesRequestsAndLeavesBatchesWithTheClient() {
    assertThat(
            errno(
                authorize(Optional.empty(), new VolumeCommand.GetAttributes(DIRECTORY, nobody()))))
        .isEqualTo(Errno.EACCES);
    assertThat(errno(authorize(Optional.empty(), batch(mkdir(DIRECTORY, NEW_INODE)))))
        .isEqualTo(Errno.EAGAIN);
  }

  @Test
  void aSlowOrSuspendedPolicyMakesTheClientAskAgain() {
    CompletableFuture<Boolean> answer = new CompletableFuture<>();
    var slow = loaded(request -> answer.join(), Duration.ofMillis(1));

    for (int call = 0; call < 5; call++) {
      assertThat(errno(authorize(slow, new VolumeCommand.GetAttributes(DIRECTORY, nobody()))))
          .isEqualTo(Errno.EAGAIN);
    }
    answer.complete(true);
  }

  @Test
  void aReadUnderADelegationIsAskedAboutAsTheKeysOnlyUser() {
    VolumeCommand read =
        new VolumeCommand.Held(7, new VolumeCommand.Lookup(DIRECTORY, Name.of("n"), nobody()));

    assertThat(errno(authorize(loaded(request -> false), read))).isEqualTo(Errno.EACCES);
    assertThat(asked)
        .extracting(r -> List.of(r.volume(), r.key(), r.uid(), r.operation(), r.name()))
        .containsExactly(List.of("home", "pc", OptionalInt.of(2001), AccessOperation.LOOKUP, "n"));
  }

  @Test
  void anExchangeRemovesAndAddsBothNames() {
    authorize(
            loaded(request -> true),
            new VolumeCommand.Once(
                ATTEMPT,
                new VolumeCommand.Rename(
                    DIRECTORY,
                    Name.of("a"),
                    DIRECTORY,
                    Name.of("b"),
                    RenameMode.EXCHANGE,
                    nobody())))
        .orThrow();

    assertThat(asked)
        .extracting(r -> r.operation() + " " + r.name())
        .containsExactlyInAnyOrder("DELETE a", "DELETE b", "CREATE a", "CREATE b");
  }

  @Test
  void changesBelowABufferedDirectoryAreAskedAboutToo() {
    authorize(loaded(request -> true), batch(mkdir(DIRECTORY, NEW_INODE), mkdir(NEW_INODE, 4)))
        .orThrow();

    assertThat(asked.getLast().inode())
        .extracting(Attributes::inode, Attributes::uid, Attributes::trees)
        .containsExactly(NEW_INODE, 2001, List.of(DIRECTORY));
  }

  @Test
  void aBatchCannotPassOffAnExistingInodeAsItsOwn() {
    authorize(loaded(request -> true), batch(mkdir(DIRECTORY, DIRECTORY), mkdir(DIRECTORY, 4)))
        .orThrow();

    assertThat(asked).extracting(r -> r.inode().uid()).containsExactly(0, 0);
  }
}
