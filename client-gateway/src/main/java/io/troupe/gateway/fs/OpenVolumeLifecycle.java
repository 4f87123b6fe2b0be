package io.troupe.gateway.fs;

import static io.troupe.actors.ask.AsyncResultCombinators.allOf;

import io.troupe.actors.delegation.DelegationRecall;
import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Result;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.session.SessionEvent;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.gateway.data.OpenInode;
import io.troupe.gateway.data.WriteDrainReason;
import io.troupe.gateway.io.BackgroundExceptionHandler;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.actor.typed.ActorRef;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Handles the session events, periodic work, handle releases and shutdown of an open volume, for
 * {@link VolumeFileSystem}. Confined to the gateway actor.
 */
record OpenVolumeLifecycle(ClientVolumeComponents parts) {
  private static final Logger LOG = LoggerFactory.getLogger(VolumeFileSystem.class);

  void on(GatewayCommand.Notification notification) {
    switch (notification) {
      case GatewayCommand.JoinSnapshots _ -> parts.quiesce.register();
      case GatewayCommand.AttachUnsyncedLog c ->
          parts.flush.logUnsyncedIn(c.log(), parts.volume, c.openInodes());
      case GatewayCommand.EventReceived c -> onEvent(c.event());
      case GatewayCommand.CloseStream c -> parts.readAhead.closeStream(c.handle(), c.stream());
      case GatewayCommand.Tick _ -> tick();
      case GatewayCommand.ReplaceSession c -> continueAs(c.next());
      case GatewayCommand.Close _ -> close();
      case GatewayCommand.AbandonUnflushed _ -> giveUp();
    }
  }

  private void onEvent(SessionEvent event) {
    switch (event) {
      case SessionEvent.LocksWanted(FileId file) -> parts.locks.heard(file.inode());
      case SessionEvent.Recalled(PartitionId partition, DelegationRecall recall) ->
          parts.holder.recalled(partition, recall);
      case SessionEvent.FileGone(FileId file) ->
          LOG.info("file={} event=gone cause=\"the volume of this open file was removed\"", file);
    }
  }

  private void tick() {
    BackgroundExceptionHandler.run("opens", parts.opener.openTracker()::tick);
    BackgroundExceptionHandler.run("locks", parts.locks::tick);
    BackgroundExceptionHandler.run("flush", () -> parts.calls.report(parts.clock.localInstant()));
    parts.fence.forgetClosed();
  }

  private void continueAs(ActorRef<SessionEvent> next) {
    parts.partitionBroadcaster.all().forEach(parts.sessionOpensAndLocks::mayHaveBeenClosed);
    parts.opener.openTracker().continueAs(next);
    parts.locks.tellAll();
  }

  CompletionStage<Result<Done>> release(long handle) {
    OpenInode open = parts.files.ofHandle(handle);
    parts.speculativeFileOpener.forget(handle);
    parts.refusals.released(handle);
    CompletionStage<Result<Done>> released = parts.opener.release(handle);
    return open == null
        ? released
        : released.thenApply(
            r -> {
              parts.quotaVoucherClient.returnSpare(open, true);
              parts.calls.syncClosedFilesIfMemoryLow();
              closed(open.file().inode());
              return r;
            });
  }

  /** Reports the last close at once if other clients may want the file's locks. */
  private void closed(long inode) {
    if (parts.locks.isShared(inode) && !parts.files.isOpen(inode)) {
      parts.opener.flushCloses(inode);
    }
  }

  private void close() {
    parts.opener.close();
    parts.speculativeFileOpener.clear();
    parts.files.all().stream()
        .filter(open -> open.releasedAt().isPresent() && open.hasPendingSyncs())
        .forEach(parts.calls.closedFiles()::syncInBackground);
    parts.calls.closedFiles().syncSizesInBackground();
    parts.files.handles().forEach(this::release);
    var unusedLocks = parts.locks.end();
    var unused =
        allOf(parts.files.all().stream().map(open -> open.drain(WriteDrainReason.SYNC)).toList())
            .thenCompose(sent -> parts.holder.handOver(parts.holder.behind()))
            .thenCompose(flushed -> parts.holder.end());
  }

  private void giveUp() {
    var unused = parts.quiesce.leave();
    parts.files.logUnflushed();
    parts.metadataWriteBack.close();
    parts.writeBack.close(parts.files.all());
    parts.recovery.close();
  }

  CompletionStage<Result<Done>> endSession() {
    String name = parts.sessionLeaseRenewer.name();
    CompletionStage<Result<Done>> left = parts.quiesce.leave();
    return allOf(
            parts.sessionLeaseRenewer.end().stream()
                .map(
                    p ->
                        parts.mrc.<Done>whileUnanswered(
                            () ->
                                parts.cluster.askVolume(
                                    p, r -> new VolumeCommand.EndSession(name, r))))
                .toList())
        .thenCombine(left, (ended, ignored) -> ended);
  }
}
