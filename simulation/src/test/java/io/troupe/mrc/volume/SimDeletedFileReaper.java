package io.troupe.mrc.volume;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Result;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.replica.ReplicaCommand;
import io.troupe.actors.replica.StoreSnapshotRequest;
import io.troupe.mrc.namespace.PartitionMetadataReader;
import io.troupe.testkit.SimEventLoop;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import org.apache.pekko.actor.typed.ActorRef;

/**
 * Deletes the objects of deleted files, in place of {@link DeletedFileReaper}. It works from the
 * garbage records, and repeats a request until all of the file's OSDs have replied.
 */
final class SimDeletedFileReaper {
  private static final int MAX_PAUSE_MILLIS = 1_000;
  private static final int MAX_FILES = 100;

  private final SimPartitionProcess process;
  private final MetadataPartitionServer server;
  private final SimEventLoop events;
  private final long opensKnownNanos;
  private final Set<Long> inFlight = new HashSet<>();

  SimDeletedFileReaper(SimPartitionProcess process, SimEventLoop events, Duration reopenGrace) {
    this.process = process;
    this.server = process.server;
    this.events = events;
    this.opensKnownNanos = events.nanos() + reopenGrace.toNanos();
  }

  void begin() {
    process.after(Duration.ofMillis(events.random.nextInt(MAX_PAUSE_MILLIS)), this::scan);
  }

  private void scan() {
    if (events.nanos() > opensKnownNanos) {
      server.namespace().orphans(0, MAX_FILES).forEach(server.opens()::recheckOrphan);
    }
    List<PartitionMetadataReader.DeletedFile> garbage = server.namespace().garbage(0, MAX_FILES);
    if (!garbage.isEmpty()) {
      server.change(
          QueuedMetadataChange.sync(
              synced -> {
                if (synced instanceof Result.Ok<Done>) {
                  garbage.forEach(this::delete);
                }
              }));
    }
    begin();
  }

  private void delete(PartitionMetadataReader.DeletedFile file) {
    if (!inFlight.add(file.inode())) {
      return;
    }
    List<OsdId> osds = file.xlocs().osds();
    List<Boolean> replies = new ArrayList<>();
    for (OsdId osd : osds) {
      deleteAt(
          osd,
          file,
          isDeleted -> {
            replies.add(isDeleted);
            if (replies.size() == osds.size()) {
              inFlight.remove(file.inode());
              if (!replies.contains(false)) {
                server.reaped(file);
              }
            }
          });
    }
  }

  /** Tries the bulk request first for half of the files. */
  private void deleteAt(
      OsdId osd, PartitionMetadataReader.DeletedFile file, Consumer<Boolean> done) {
    Runnable individually =
        () ->
            process.<Done>askReplica(
                osd,
                file.inode(),
                file::command,
                reply -> done.accept(reply instanceof Result.Ok<Done>));
    if (osd.part() != 0 || events.oneIn(2)) {
      individually.run();
      return;
    }
    process.<List<Long>>askReplica(
        osd,
        FileId.ROOT_INODE,
        replyTo -> bulkCommand(file, replyTo),
        reply -> {
          if (reply.equals(Result.ok(List.of(file.inode())))) {
            done.accept(true);
          } else {
            individually.run();
          }
        });
  }

  private static ReplicaCommand bulkCommand(
      PartitionMetadataReader.DeletedFile file, ActorRef<Result<List<Long>>> replyTo) {
    return file.retention()
        .<ReplicaCommand>map(
            retained ->
                new ReplicaCommand.Snapshots(
                    new StoreSnapshotRequest.Retain(List.of(retained), replyTo)))
        .orElseGet(() -> new ReplicaCommand.DeleteFiles(List.of(file.inode()), replyTo));
  }
}
