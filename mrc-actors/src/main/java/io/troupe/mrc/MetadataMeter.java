package io.troupe.mrc;

import io.troupe.actors.delegation.Deferred;
import io.troupe.actors.delegation.Taken;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.FileType;
import io.troupe.actors.metrics.ClientOperationMetrics;
import io.troupe.actors.metrics.MeteredReply;
import io.troupe.actors.metrics.MeteringInterceptor;
import io.troupe.actors.metrics.OperationKind;
import io.troupe.actors.metrics.OperationOutcome;
import io.troupe.actors.metrics.OperationStats;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.actors.volume.VolumeCommand.BeginTruncate;
import io.troupe.actors.volume.VolumeCommand.Change;
import io.troupe.actors.volume.VolumeCommand.CreateFile;
import io.troupe.actors.volume.VolumeCommand.Describe;
import io.troupe.actors.volume.VolumeCommand.Durable;
import io.troupe.actors.volume.VolumeCommand.GetAttributes;
import io.troupe.actors.volume.VolumeCommand.GetUsage;
import io.troupe.actors.volume.VolumeCommand.GetXattr;
import io.troupe.actors.volume.VolumeCommand.HandOver;
import io.troupe.actors.volume.VolumeCommand.Held;
import io.troupe.actors.volume.VolumeCommand.Link;
import io.troupe.actors.volume.VolumeCommand.ListXattrs;
import io.troupe.actors.volume.VolumeCommand.Lookup;
import io.troupe.actors.volume.VolumeCommand.MakeDirectory;
import io.troupe.actors.volume.VolumeCommand.MakeNode;
import io.troupe.actors.volume.VolumeCommand.MakeSymlink;
import io.troupe.actors.volume.VolumeCommand.Once;
import io.troupe.actors.volume.VolumeCommand.OpenFile;
import io.troupe.actors.volume.VolumeCommand.OpenFiles;
import io.troupe.actors.volume.VolumeCommand.Read;
import io.troupe.actors.volume.VolumeCommand.ReadDirectory;
import io.troupe.actors.volume.VolumeCommand.ReadLink;
import io.troupe.actors.volume.VolumeCommand.Relaxed;
import io.troupe.actors.volume.VolumeCommand.RemoveDirectory;
import io.troupe.actors.volume.VolumeCommand.RemoveXattr;
import io.troupe.actors.volume.VolumeCommand.Rename;
import io.troupe.actors.volume.VolumeCommand.Repeatable;
import io.troupe.actors.volume.VolumeCommand.ReportSize;
import io.troupe.actors.volume.VolumeCommand.Retire;
import io.troupe.actors.volume.VolumeCommand.SetAttributes;
import io.troupe.actors.volume.VolumeCommand.SetXattr;
import io.troupe.actors.volume.VolumeCommand.Sync;
import io.troupe.actors.volume.VolumeCommand.Unlink;
import java.util.List;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;

/**
 * Measures the file system operations among the requests to a partition. Requests are copied by
 * record patterns, so that a new component is a compile error here and cannot be dropped.
 */
final class MetadataMeter {
  private final ClientOperationMetrics activity;

  MetadataMeter(ClientOperationMetrics activity) {
    this.activity = activity;
  }

  Behavior<VolumeCommand> around(Behavior<VolumeCommand> volume) {
    return MeteringInterceptor.around(volume, VolumeCommand.class, this::meter);
  }

  VolumeCommand meter(VolumeCommand command) {
    return switch (command) {
      case Held(var holder, var read) -> new Held(holder, read(read));
      case Once(var attempt, var inner) -> new Once(attempt, repeatable(inner));
      case Relaxed(var maxAge, var read) -> new Relaxed(maxAge, read(read));
      case Read read -> read(read);
      case Repeatable repeatable -> repeatable(repeatable);
      case Sync(var to) -> new Sync(timed(to, OperationKind.SYNC_METADATA));
      default -> command;
    };
  }

  private Read read(Read command) {
    return switch (command) {
      case Lookup(var parent, var name, var to) ->
          new Lookup(parent, name, timed(to, OperationKind.LOOKUP));
      case GetAttributes(var inode, var to) ->
          new GetAttributes(inode, timed(to, OperationKind.GETATTR));
      case Describe(var inode, var to) -> new Describe(inode, timed(to, OperationKind.GETATTR));
      case ReadDirectory(var inode, var afterCookie, var maxEntries, var to) ->
          new ReadDirectory(inode, afterCookie, maxEntries, timed(to, OperationKind.READDIR));
      case ReadLink(var inode, var to) -> new ReadLink(inode, timed(to, OperationKind.READLINK));
      case GetXattr(var inode, var name, var to) ->
          new GetXattr(inode, name, timed(to, OperationKind.GETXATTR));
      case ListXattrs(var inode, var to) ->
          new ListXattrs(inode, timed(to, OperationKind.LISTXATTR));
      case GetUsage(var to) -> new GetUsage(timed(to, OperationKind.STATFS));
      default -> command;
    };
  }

  private Repeatable repeatable(Repeatable command) {
    return switch (command) {
      case Change change -> change(change);
      case Durable(var change) -> new Durable(change(change));
      case OpenFiles(var inodes, var session, var to) ->
          new OpenFiles(inodes, session, timedOpens(to));
      case OpenFile(var inode, var session, var to) ->
          new OpenFile(inode, session, timed(to, OperationKind.OPEN));
      case BeginTruncate(
              var inode,
              var sizeBytes,
              var session,
              var writtenBytes,
              var to,
              var repeats) ->
          new BeginTruncate(
              inode, sizeBytes, session, writtenBytes, timed(to, OperationKind.TRUNCATE), repeats);
      case HandOver(
              var holder,
              var first,
              var changes,
              var opens,
              var session,
              var to,
              var restriction) ->
          new HandOver(
              holder, first, changes, opens, session, timedBatch(to, first, changes), restriction);
    };
  }

  private Change change(Change command) {
    return switch (command) {
      case CreateFile(
              var parent,
              var name,
              var mode,
              var caller,
              var exclusive,
              var opener,
              var to) ->
          new CreateFile(
              parent, name, mode, caller, exclusive, opener, timed(to, OperationKind.CREATE));
      case MakeNode(var parent, var name, var mode, var rdev, var caller, var to) ->
          new MakeNode(parent, name, mode, rdev, caller, timed(to, OperationKind.CREATE));
      case MakeDirectory(var parent, var name, var mode, var caller, var to) ->
          new MakeDirectory(parent, name, mode, caller, timed(to, OperationKind.MKDIR));
      case MakeSymlink(var parent, var name, var target, var caller, var to) ->
          new MakeSymlink(parent, name, target, caller, timed(to, OperationKind.SYMLINK));
      case Link(var inode, var newParent, var newName, var to) ->
          new Link(inode, newParent, newName, timed(to, OperationKind.LINK));
      case Unlink(var parent, var name, var to) ->
          new Unlink(parent, name, timed(to, OperationKind.UNLINK));
      case RemoveDirectory(var parent, var name, var to) ->
          new RemoveDirectory(parent, name, timed(to, OperationKind.RMDIR));
      case Rename(var parent, var name, var newParent, var newName, var mode, var to) ->
          new Rename(parent, name, newParent, newName, mode, timed(to, OperationKind.RENAME));
      case SetAttributes(var inode, var change, var to) ->
          new SetAttributes(inode, change, timed(to, OperationKind.SETATTR));
      case ReportSize(
              var inode,
              var truncateEpoch,
              var sizeBytes,
              var mtime,
              var clearPrivileges,
              var to,
              var handsBack,
              var setsMark,
              var removesMark,
              var deadHolder) ->
          new ReportSize(
              inode,
              truncateEpoch,
              sizeBytes,
              mtime,
              clearPrivileges,
              timed(to, OperationKind.UPDATE_SIZE),
              handsBack,
              setsMark,
              removesMark,
              deadHolder);
      case SetXattr(var inode, var name, var value, var mode, var to) ->
          new SetXattr(inode, name, value, mode, timed(to, OperationKind.SETXATTR));
      case RemoveXattr(var inode, var name, var to) ->
          new RemoveXattr(inode, name, timed(to, OperationKind.REMOVEXATTR));
      case Retire retire -> retire;
    };
  }

  private <T> ActorRef<Result<T>> timed(ActorRef<Result<T>> to, OperationKind kind) {
    return new MeteredReply<>(to, activity.stats(kind));
  }

  private <T> ActorRef<Result<List<T>>> timedOpens(ActorRef<Result<List<T>>> to) {
    OperationStats opens = activity.stats(OperationKind.OPEN);
    return new MeteredReply<>(
        to,
        activity.stats(OperationKind.BATCH),
        (files, nanos) -> files.forEach(file -> opens.record(OperationOutcome.OK, nanos)));
  }

  private ActorRef<Result<Taken>> timedBatch(
      ActorRef<Result<Taken>> to, long first, List<Deferred> changes) {
    return new MeteredReply<>(
        to,
        activity.stats(OperationKind.BATCH),
        (taken, nanos) -> recordChanges(first, changes, taken, nanos));
  }

  /** The client sends the changes after {@link Taken#upTo} again, and they are counted then. */
  private void recordChanges(long first, List<Deferred> changes, Taken taken, long nanos) {
    for (int i = 0; i < changes.size() && first + i <= taken.upTo(); i++) {
      if (changes.get(i) instanceof Deferred.Mutation change) {
        boolean isRefused = taken.refusedFrom() != 0 && first + i >= taken.refusedFrom();
        activity
            .stats(kindOf(change))
            .record(isRefused ? OperationOutcome.ERROR : OperationOutcome.OK, nanos);
      }
    }
  }

  private static OperationKind kindOf(Deferred.Mutation change) {
    return switch (change) {
      case Deferred.Make c when (c.mode() & FileType.MASK) == FileType.DIRECTORY.bits() ->
          OperationKind.MKDIR;
      case Deferred.Make c -> c.target().isPresent() ? OperationKind.SYMLINK : OperationKind.CREATE;
      case Deferred.Link _ -> OperationKind.LINK;
      case Deferred.Unlink _ -> OperationKind.UNLINK;
      case Deferred.RemoveDirectory _ -> OperationKind.RMDIR;
      case Deferred.Rename _ -> OperationKind.RENAME;
      case Deferred.SetAttributes _ -> OperationKind.SETATTR;
      case Deferred.ReportSize _ -> OperationKind.UPDATE_SIZE;
    };
  }
}
