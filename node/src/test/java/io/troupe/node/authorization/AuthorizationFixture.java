package io.troupe.node.authorization;

import io.troupe.actors.access.ClientKeyPermissions;
import io.troupe.actors.access.InodePermissions;
import io.troupe.actors.access.UidGidMap;
import io.troupe.actors.ask.AsyncResultCombinators;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.FileTime;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.security.CertificateSubject;
import io.troupe.actors.volume.OperationId;
import io.troupe.actors.volume.RequestAttemptContext;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.function.LongSupplier;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.RootActorPath;
import org.apache.pekko.actor.testkit.typed.internal.FunctionRef;
import org.apache.pekko.actor.typed.ActorRef;
import scala.runtime.BoxedUnit;

/** The volume, keys and requests that the authorization tests share. */
final class AuthorizationFixture {
  static final VolumeId VOLUME = new VolumeId(new UUID(1, 1));
  static final RequestAttemptContext ATTEMPT =
      new RequestAttemptContext(
          new OperationId(new UUID(1, 1), 0, 1),
          false,
          0,
          0,
          Optional.empty(),
          0,
          false,
          Optional.empty(),
          List.of());

  private AuthorizationFixture() {}

  static <T> ActorRef<T> nobody() {
    return new FunctionRef<>(
        new RootActorPath(Address.apply("pekko", "test"), "/").child("nobody"),
        (message, self) -> BoxedUnit.UNIT);
  }

  static Attributes attributes(long inode, int mode, int uid, int gid) {
    return new Attributes(
        inode, mode, 1, uid, gid, 0, 0, 0, FileTime.EPOCH, FileTime.EPOCH, FileTime.EPOCH);
  }

  /**
   * Returns the lookup of a read-write key named "pc" that maps both users and groups with {@code
   * ids}.
   */
  static AuthorizedInodeLookup lookup(
      String ids, Map<Long, InodePermissions> inodes, LongSupplier nanoClock) {
    UidGidMap map = UidGidMap.parse(ids);
    return new AuthorizedInodeLookup(
        CertificateSubject.newUntrustedClient(
            "pc",
            new ClientKeyPermissions(
                true,
                Optional.empty(),
                Optional.of(new ClientKeyPermissions.Users(map, map)),
                false)),
        VOLUME,
        (file, name) ->
            inodes.containsKey(file.inode())
                ? AsyncResultCombinators.ok(inodes.get(file.inode()))
                : AsyncResultCombinators.failed(Errno.ENOENT),
        new SearchPermissionCache(nanoClock),
        true,
        0);
  }
}
