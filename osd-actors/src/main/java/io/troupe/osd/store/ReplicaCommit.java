package io.troupe.osd.store;

import io.troupe.actors.errors.Errno;
import io.troupe.osd.store.ObjectStoreGroupCommitter.CommitRequest;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;

/** A prepared commit of one file, which its owner must submit or cancel. Thread-safe. */
public final class ReplicaCommit {
  private final ObjectStoreGroupCommitter committer;
  private final CommitRequest request;
  private final AtomicBoolean isDecided = new AtomicBoolean();

  ReplicaCommit(ObjectStoreGroupCommitter committer, CommitRequest request) {
    this.committer = committer;
    this.request = request;
  }

  CommitRequest request() {
    return request;
  }

  /** Adds the commit to the store's next group, unless it was cancelled. */
  public void submit() {
    if (isDecided.compareAndSet(false, true)) {
      try {
        committer.submit(request);
      } catch (RuntimeException e) {
        request.done().completeExceptionally(e); // or the file's snapshots would stay pinned
        throw e;
      }
    }
  }

  /** Fails the commit, unless it was submitted. */
  public void cancel() {
    if (isDecided.compareAndSet(false, true)) {
      request
          .done()
          .completeExceptionally(
              new ObjectStoreException(Errno.EIO, "the replica's state was not persisted"));
    }
  }

  /** Completes when the commit has ended, with its failure if it has one. */
  public CompletableFuture<Optional<Throwable>> outcome() {
    return request.done().handle((done, failure) -> Optional.ofNullable(failure));
  }
}
