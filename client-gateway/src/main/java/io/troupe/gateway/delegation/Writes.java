package io.troupe.gateway.delegation;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import java.util.List;
import java.util.concurrent.CompletionStage;

/** What a {@link Holder} needs of the files that its client has open, and of its backlogs. */
public interface Writes {
  /** Tells the MRC how far the file reaches, if that is news; completes however that ends. */
  CompletionStage<?> handBack(long inode);

  /** Completes when the MRC has all that is deferred in a partition now, or with EIO. */
  CompletionStage<Result<Done>> handOver(int partition);

  /** Those in which something is deferred. */
  List<Integer> behind();

  /** Those that are open, or not flushed. */
  List<Long> files();

  boolean hasFiles();

  /** What the MRC says, as this client shows it. */
  Attributes overlay(Attributes attributes);
}
