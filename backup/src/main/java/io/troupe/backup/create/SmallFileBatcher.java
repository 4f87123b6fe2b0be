package io.troupe.backup.create;

import io.troupe.actors.errors.Result;
import io.troupe.actors.volume.SnapshotInode;
import io.troupe.gateway.snapshot.SnapshotReader;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** Collects reads of small files, so that many share one request to each OSD. Not thread-safe. */
final class SmallFileBatcher {
  static final int MAX_FILE_BYTES = 64 << 10;
  private static final int MAX_FILES = 256;
  private final SnapshotReader reader;
  private final List<SnapshotInode> files = new ArrayList<>();
  private final List<CompletableFuture<byte[]>> contents = new ArrayList<>();

  SmallFileBatcher(SnapshotReader reader) {
    this.reader = reader;
  }

  /**
   * Returns the file's content, which is requested when the batch is full or at {@link #request}.
   */
  CompletableFuture<byte[]> read(SnapshotInode file) {
    CompletableFuture<byte[]> content = new CompletableFuture<>();
    files.add(file);
    contents.add(content);
    if (files.size() == MAX_FILES) {
      send();
    }
    return content;
  }

  /** Sends the current batch if it contains this read. Reads must be requested in order. */
  @SuppressWarnings("ReferenceEquality") // a future stands for one read
  void request(CompletableFuture<byte[]> content) {
    if (!contents.isEmpty() && contents.getFirst() == content) {
      send();
    }
  }

  private void send() {
    List<CompletionStage<Result<byte[]>>> replies = reader.readSmallFiles(List.copyOf(files));
    for (int i = 0; i < replies.size(); i++) {
      CompletableFuture<byte[]> content = contents.get(i);
      var unused =
          replies
              .get(i)
              .thenApply(Result::orThrow)
              .whenComplete(
                  (bytes, failure) -> {
                    if (failure == null) {
                      content.complete(bytes);
                    } else {
                      content.completeExceptionally(failure);
                    }
                  });
    }
    files.clear();
    contents.clear();
  }
}
