package io.troupe.mrc;

import io.troupe.actors.delegation.WriteBackBatchAck;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.FileType;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.metrics.ClientOperationMetrics;
import io.troupe.actors.metrics.FileSystemOperationKind;
import io.troupe.actors.metrics.LatencyRecordingReplyRef;
import io.troupe.actors.metrics.OperationOutcomeCategory;
import io.troupe.actors.metrics.OperationRecorder;
import io.troupe.actors.metrics.RequestMetricsInterceptor;
import io.troupe.actors.volume.BufferedMetadataChange;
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
final class MetadataOperationMeter {
  private final ClientOperationMetrics activity;

  private final VolumeId volume;

  MetadataOperationMeter(ClientOperationMetrics activity, VolumeId volume) {
    this.activity = activity;
    this.volume = volume;
  }

  private OperationRecorder recorder(FileSystemOperationKind kind) {
    return (outcome, nanos) -> {
      activity.stats(kind).record(outcome, nanos);
      activity.recent().addMetadata(volume, nanos);
    };
  }

  Behavior<VolumeCommand> around(Behavior<VolumeCommand> entity) {
    return RequestMetricsInterceptor.around(entity, VolumeCommand.class, this::meter);
  }

  VolumeCommand meter(VolumeCommand command) {
    return switch (command) {
      case Held(var holder, var read) -> new Held(holder, read(read));
      case Once(var attempt, var inner) -> new Once(attempt, repeatable(inner));
      case Relaxed(var maxAge, var read) -> new Relaxed(maxAge, read(read));
      case VolumeCommand.At(var snapshot, var read) -> new VolumeCommand.At(snapshot, read(read));
      case Read read -> read(read);
      case Repeatable repeatable -> repeatable(repeatable);
      case Sync(var to) -> new Sync(timed(to, FileSystemOperationKind.SYNC_METADATA));
      case VolumeCommand.ReportActivity c -> {
        activity.recent().addClient(volume, c.holder(), c.label(), c.load());
        yield c;
      }
      default -> command;
    };
  }

  private Read read(Read command) {
    return switch (command) {
      case Lookup(var parent, var name, var to) ->
          new Lookup(parent, name, timed(to, FileSystemOperationKind.LOOKUP));
      case GetAttributes(var inode, var to) ->
          new GetAttributes(inode, timed(to, FileSystemOperationKind.GETATTR));
      case Describe(var inode, var to) ->
          new Describe(inode, timed(to, FileSystemOperationKind.GETATTR));
      case ReadDirectory(var inode, var afterCookie, var maxEntries, var to, var fromName) ->
          new ReadDirectory(
              inode, afterCookie, maxEntries, timed(to, FileSystemOperationKind.READDIR), fromName);
      case ReadLink(var inode, var to) ->
          new ReadLink(inode, timed(to, FileSystemOperationKind.READLINK));
      case GetXattr(var inode, var name, var to) ->
          new GetXattr(inode, name, timed(to, FileSystemOperationKind.GETXATTR));
      case ListXattrs(var inode, var to) ->
          new ListXattrs(inode, timed(to, FileSystemOperationKind.LISTXATTR));
      case GetUsage(var to) -> new GetUsage(timed(to, FileSystemOperationKind.STATFS));
      default -> command;
    };
  }

  private Repeatable repeatable(Repeatable command) {
    return switch (command) {
      case Change change -> change(change);
      case Durable(var change) -> new Durable(change(change));
      case OpenFiles(var inodes, var session, var to) ->
          new OpenFiles(inodes, session, timedOpens(to));
      case OpenFile(var inode, var session, var to, var knowsSpans) ->
          new OpenFile(inode, session, timed(to, FileSystemOperationKind.OPEN), knowsSpans);
      case BeginTruncate(
              var inode,
              var sizeBytes,
              var session,
              var writtenBytes,
              var to,
              var repeats,
              var gaplessFrom,
              var gaplessEpoch,
              var unusedFromObject) ->
          new BeginTruncate(
              inode,
              sizeBytes,
              session,
              writtenBytes,
              timed(to, FileSystemOperationKind.TRUNCATE),
              repeats,
              gaplessFrom,
              gaplessEpoch,
              unusedFromObject);
      case HandOver(
              var holder,
              var first,
              var changes,
              var opens,
              var session,
              var to,
              var restriction,
              var closeIncarnation,
              var closeNumber,
              var closes) ->
          new HandOver(
              holder,
              first,
              changes,
              opens,
              session,
              timedBatch(to, first, changes),
              restriction,
              closeIncarnation,
              closeNumber,
              closes);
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
              parent,
              name,
              mode,
              caller,
              exclusive,
              opener,
              timed(to, FileSystemOperationKind.CREATE));
      case MakeNode(var parent, var name, var mode, var rdev, var caller, var to) ->
          new MakeNode(parent, name, mode, rdev, caller, timed(to, FileSystemOperationKind.CREATE));
      case MakeDirectory(var parent, var name, var mode, var caller, var to) ->
          new MakeDirectory(parent, name, mode, caller, timed(to, FileSystemOperationKind.MKDIR));
      case MakeSymlink(var parent, var name, var target, var caller, var to) ->
          new MakeSymlink(parent, name, target, caller, timed(to, FileSystemOperationKind.SYMLINK));
      case Link(var inode, var newParent, var newName, var to, var replaces) ->
          new Link(inode, newParent, newName, timed(to, FileSystemOperationKind.LINK), replaces);
      case Unlink(var parent, var name, var to) ->
          new Unlink(parent, name, timed(to, FileSystemOperationKind.UNLINK));
      case RemoveDirectory(var parent, var name, var to, var expected) ->
          new RemoveDirectory(parent, name, timed(to, FileSystemOperationKind.RMDIR), expected);
      case Rename(var parent, var name, var newParent, var newName, var mode, var to) ->
          new Rename(
              parent, name, newParent, newName, mode, timed(to, FileSystemOperationKind.RENAME));
      case SetAttributes(var inode, var change, var to) ->
          new SetAttributes(inode, change, timed(to, FileSystemOperationKind.SETATTR));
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
              var deadHolder,
              var gaplessFrom) ->
          new ReportSize(
              inode,
              truncateEpoch,
              sizeBytes,
              mtime,
              clearPrivileges,
              timed(to, FileSystemOperationKind.UPDATE_SIZE),
              handsBack,
              setsMark,
              removesMark,
              deadHolder,
              gaplessFrom);
      case SetXattr(var inode, var name, var value, var mode, var to) ->
          new SetXattr(inode, name, value, mode, timed(to, FileSystemOperationKind.SETXATTR));
      case RemoveXattr(var inode, var name, var to) ->
          new RemoveXattr(inode, name, timed(to, FileSystemOperationKind.REMOVEXATTR));
      case Retire _, VolumeCommand.TrashChange _ -> command;
    };
  }

  private <T> ActorRef<Result<T>> timed(ActorRef<Result<T>> to, FileSystemOperationKind kind) {
    return new LatencyRecordingReplyRef<>(to, recorder(kind));
  }

  private <T> ActorRef<Result<List<T>>> timedOpens(ActorRef<Result<List<T>>> to) {
    OperationRecorder opens = recorder(FileSystemOperationKind.OPEN);
    return new LatencyRecordingReplyRef<>(
        to,
        activity.stats(FileSystemOperationKind.BATCH),
        (files, nanos) -> files.forEach(file -> opens.record(OperationOutcomeCategory.OK, nanos)));
  }

  private ActorRef<Result<WriteBackBatchAck>> timedBatch(
      ActorRef<Result<WriteBackBatchAck>> to, long first, List<BufferedMetadataChange> changes) {
    return new LatencyRecordingReplyRef<>(
        to,
        activity.stats(FileSystemOperationKind.BATCH),
        (taken, nanos) -> recordChanges(first, changes, taken, nanos));
  }

  /**
   * The client sends the changes after {@link WriteBackBatchAck#upTo} again, and they are counted
   * then.
   */
  private void recordChanges(
      long first, List<BufferedMetadataChange> changes, WriteBackBatchAck taken, long nanos) {
    for (int i = 0; i < changes.size() && first + i <= taken.upTo(); i++) {
      if (changes.get(i) instanceof BufferedMetadataChange.Mutation change) {
        boolean isRefused = taken.refusedFrom() != 0 && first + i >= taken.refusedFrom();
        recorder(kindOf(change))
            .record(
                isRefused ? OperationOutcomeCategory.ERROR : OperationOutcomeCategory.OK, nanos);
      }
    }
  }

  private static FileSystemOperationKind kindOf(BufferedMetadataChange.Mutation change) {
    return switch (change) {
      case BufferedMetadataChange.Make c
          when (c.mode() & FileType.MASK) == FileType.DIRECTORY.bits() ->
          FileSystemOperationKind.MKDIR;
      case BufferedMetadataChange.Make c ->
          c.target().isPresent() ? FileSystemOperationKind.SYMLINK : FileSystemOperationKind.CREATE;
      case BufferedMetadataChange.Link _ -> FileSystemOperationKind.LINK;
      case BufferedMetadataChange.Unlink _ -> FileSystemOperationKind.UNLINK;
      case BufferedMetadataChange.RemoveDirectory _ -> FileSystemOperationKind.RMDIR;
      case BufferedMetadataChange.Rename _ -> FileSystemOperationKind.RENAME;
      case BufferedMetadataChange.AddXattr _ -> FileSystemOperationKind.SETXATTR;
      case BufferedMetadataChange.SetAttributes _ -> FileSystemOperationKind.SETATTR;
      case BufferedMetadataChange.SetSizeMark _, BufferedMetadataChange.ReportSize _ ->
          FileSystemOperationKind.UPDATE_SIZE;
    };
  }
}
