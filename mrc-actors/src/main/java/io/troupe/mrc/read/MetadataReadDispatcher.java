package io.troupe.mrc.read;

import io.troupe.actors.directory.PlacementScope;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.mrc.namespace.NamespaceReader;
import java.util.function.IntFunction;

/** Answers read-only commands from one partition's records. */
public final class MetadataReadDispatcher {
  private MetadataReadDispatcher() {}

  /**
   * Answers any read except lookups and listings, which may span partitions.
   *
   * @param scope by the root directory's redundancy
   */
  public static void answer(
      VolumeCommand.Read read, NamespaceReader namespace, IntFunction<PlacementScope> scope) {
    switch (read) {
      case VolumeCommand.GetAttributes c -> c.replyTo().tell(namespace.attributes(c.inode()));
      case VolumeCommand.Describe c -> c.replyTo().tell(namespace.describe(c.inode()));
      case VolumeCommand.ReadLink c -> c.replyTo().tell(namespace.readLink(c.inode()));
      case VolumeCommand.GetXattr c -> c.replyTo().tell(namespace.xattr(c.inode(), c.name()));
      case VolumeCommand.ListXattrs c -> c.replyTo().tell(namespace.xattrs(c.inode()));
      case VolumeCommand.GetUsage c ->
          c.replyTo().tell(namespace.usage().map(u -> scope.apply(u.rootRedundancy()).addTo(u)));
      case VolumeCommand.GetProtection c ->
          c.replyTo().tell(namespace.protection(c.inode(), c.name()));
      case VolumeCommand.GetReservation c ->
          c.replyTo().tell(namespace.reservation(c.inode(), c.grant()));
      case VolumeCommand.GetQuotas c ->
          c.replyTo()
              .tell(
                  Result.ok(
                      c.accounts().stream()
                          .limit(Attributes.MAX_TREES + 3)
                          .map(namespace.quotas()::quota)
                          .toList()));
      case VolumeCommand.ListQuotas c ->
          c.replyTo().tell(Result.ok(namespace.quotas().list(c.after())));
      case VolumeCommand.ReadAudit c -> c.replyTo().tell(Result.ok(namespace.audit(c.from())));
      case VolumeCommand.Follow c ->
          c.replyTo()
              .tell(
                  namespace.attributes(c.inode()) instanceof Result.Ok<Attributes> ok
                      ? ok
                      : Result.failed(
                          Errno.EAGAIN, "inode " + c.inode() + " was removed during the lookup"));
      case VolumeCommand.FollowAll c ->
          c.replyTo()
              .tell(
                  Result.ok(
                      c.inodes().stream()
                          .map(namespace::attributes)
                          .filter(r -> r instanceof Result.Ok<Attributes>)
                          .map(Result::orThrow)
                          .toList()));
      case VolumeCommand.Lookup c -> throw new IllegalArgumentException("unexpected lookup: " + c);
      case VolumeCommand.ReadDirectory c ->
          throw new IllegalArgumentException("unexpected listing: " + c);
    }
  }
}
