package io.troupe.backup.destination;

import io.troupe.actors.time.Deadline;
import io.troupe.backup.BackupException;
import io.troupe.backup.Futures;
import java.io.ByteArrayInputStream;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import software.amazon.awssdk.core.exception.SdkClientException;
import software.amazon.awssdk.core.sync.RequestBody;

/**
 * Ends an upload that makes no progress. A socket's timeout limits only reads, and a limit for the
 * whole attempt would end every upload on a slow link.
 */
final class UploadWatchdog {
  private final Duration stallTimeout;
  private volatile Deadline stalled;

  UploadWatchdog(Duration stallTimeout) {
    this.stallTimeout = stallTimeout;
    this.stalled = Deadline.after(stallTimeout);
  }

  /** Passes the content to the request, and waits for the request as long as it consumes data. */
  void upload(byte[] content, int length, Consumer<RequestBody> request) {
    RequestBody body =
        RequestBody.fromContentProvider(
            () ->
                new ByteArrayInputStream(content, 0, length) {
                  @Override
                  public synchronized int read(byte[] target, int offset, int count) {
                    stalled = Deadline.after(stallTimeout);
                    return super.read(target, offset, count);
                  }
                },
            length,
            "application/octet-stream");
    CompletableFuture<Boolean> done = new CompletableFuture<>();
    // Interrupting a virtual thread closes the socket that it is blocked on, also below TLS.
    Thread sender =
        Thread.startVirtualThread(
            () -> {
              try {
                request.accept(body);
                done.complete(true);
              } catch (RuntimeException | Error e) {
                done.completeExceptionally(e);
              }
            });
    try {
      while (!sender.join(stalled.remaining())) {
        if (stalled.hasExpired()) {
          throw SdkClientException.create("the upload has stalled");
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new BackupException("the upload was interrupted", e);
    } finally {
      sender.interrupt();
    }
    var unused = Futures.join(done);
  }
}
