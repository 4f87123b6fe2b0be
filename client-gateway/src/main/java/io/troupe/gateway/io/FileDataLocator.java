package io.troupe.gateway.io;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.ReplicaLocationList;
import io.troupe.actors.id.FileId;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** Finds the OSDs that currently store a file, for a client that gets no reply from one of them. */
@FunctionalInterface
public interface FileDataLocator {
  /** A locator that always fails, for a client without an MRC to ask. */
  FileDataLocator UNKNOWN =
      file ->
          CompletableFuture.completedFuture(
              Result.failed(
                  Errno.EAGAIN, "cannot look up the file's OSDs: this client has no MRC to ask"));

  /** Looks up the location, without retries. */
  CompletionStage<Result<ReplicaLocationList>> locate(FileId file);
}
