package io.troupe.gateway.delegation;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.access.ClientKeyPermissions;
import io.troupe.actors.access.UidGidMap;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.Caller;
import io.troupe.actors.fs.FileTime;
import io.troupe.actors.fs.FileType;
import io.troupe.actors.fs.Name;
import io.troupe.actors.volume.AttributeChange;
import io.troupe.actors.volume.BufferedMetadataChange;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.RootActorPath;
import org.apache.pekko.actor.testkit.typed.internal.FunctionRef;
import org.apache.pekko.actor.typed.ActorRef;
import org.junit.jupiter.api.Test;
import scala.runtime.BoxedUnit;

/** A mount whose key maps its users and groups 1001 and 1002 to 2001 and 2002. */
final class WriteBackPermissionPredictorTest {
  private static final UidGidMap MAP = UidGidMap.parse("1001-1002=2001");
  private static final ClientKeyPermissions GRANT =
      new ClientKeyPermissions(
          true, Optional.empty(), Optional.of(new ClientKeyPermissions.Users(MAP, MAP)), false);
  private static final int DIRECTORY = FileType.DIRECTORY.bits();
  private static final int FILE = FileType.REGULAR.bits();
  private static final Caller ALICE = new Caller(1001, 1001);
  private static final ActorRef<Object> NOBODY =
      new FunctionRef<>(
          new RootActorPath(Address.apply("pekko", "test"), "/").child("nobody"),
          (message, self) -> BoxedUnit.UNIT);

  private final DelegatedMetadataCache cache =
      new DelegatedMetadataCache(EnumSet.allOf(DelegationClientSafetyRule.class));
  private final WriteBackPermissionPredictor rights =
      WriteBackPermissionPredictor.of(cache, Optional.of(GRANT)).orElseThrow();
  private long inodes = 1;

  WriteBackPermissionPredictorTest() {
    cache.beginLease(0);
  }

  private Attributes claimed(int mode, int uid, int gid) {
    Attributes a =
        new Attributes(
            ++inodes, mode, 1, uid, gid, 0, 0, 0, FileTime.EPOCH, FileTime.EPOCH, FileTime.EPOCH);
    cache.onClaimed(0, cache.stamp(), List.of(a));
    return a;
  }

  private boolean defersCreate(Attributes directory, Caller caller) {
    return rights.allow(
        new BufferedMetadataChange.Make(
            FileTime.EPOCH,
            directory.inode(),
            Name.of("n"),
            99,
            FILE | 0644,
            0,
            caller,
            Optional.empty(),
            Optional.empty()),
        NOBODY);
  }

  private boolean defers(Attributes file, AttributeChange change) {
    return rights.allow(
        new BufferedMetadataChange.SetAttributes(
            FileTime.EPOCH, file.inode(), change, OptionalInt.of(1001), Optional.empty()),
        NOBODY);
  }

  @Test
  void defersACreateOnlyIfTheMrcIsCertainToAllowIt() {
    assertThat(defersCreate(claimed(DIRECTORY | 0700, 1001, 1001), ALICE)).isTrue();
    assertThat(defersCreate(claimed(DIRECTORY | 0777, UidGidMap.NOBODY, UidGidMap.NOBODY), ALICE))
        .isTrue();
    assertThat(defersCreate(claimed(DIRECTORY | 0770, 1002, 1001), ALICE))
        .as("an ACL may deny it")
        .isFalse();
    assertThat(defersCreate(claimed(DIRECTORY | 0755, 1001, 1001), Caller.ROOT))
        .as("squashed root")
        .isFalse();
    assertThat(defersCreate(claimed(DIRECTORY | 0755, UidGidMap.NOBODY, 1001), Caller.ROOT))
        .as("the owner may be any unmapped user")
        .isFalse();
  }

  @Test
  void leavesAChangeThatTheMrcWouldAlterOrRefuseToTheGate() {
    Attributes own = claimed(FILE | 0644, 1001, UidGidMap.NOBODY);

    assertThat(defers(own, AttributeChange.NONE.withMode(0755))).isTrue();
    assertThat(defers(own, AttributeChange.NONE.withGid(1002))).isTrue();
    assertThat(defers(own, AttributeChange.NONE.withMode(02755))).isFalse();
    assertThat(defers(own, AttributeChange.NONE.withUid(1002))).isFalse();
  }

  @Test
  void knowsTheAccountsOfANewFileUnlessItInheritsAnUnmappedGroup() {
    assertThat(rights.ownerOfNew(claimed(DIRECTORY | 02777, 1002, 1002), ALICE))
        .isEqualTo(new Caller(2001, 2002));
    assertThat(rights.ownerOfNew(claimed(DIRECTORY | 02777, 1002, UidGidMap.NOBODY), ALICE).gid())
        .isEqualTo(WriteBackPermissionPredictor.UNKNOWN);
    assertThat(rights.visibleOwner(Caller.ROOT))
        .isEqualTo(new Caller(UidGidMap.NOBODY, UidGidMap.NOBODY));
  }
}
