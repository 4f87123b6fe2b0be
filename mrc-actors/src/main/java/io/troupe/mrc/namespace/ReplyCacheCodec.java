package io.troupe.mrc.namespace;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.volume.AttributesAndLayout;
import io.troupe.actors.volume.CreateFileReply;
import java.util.function.BiFunction;
import java.util.function.Function;

/**
 * Converts one type of reply to and from its stored form, for retries. A rebuilt reply shows the
 * inode's current state, which other clients may have changed.
 */
public final class ReplyCacheCodec<T> {
  public static final ReplyCacheCodec<Done> DONE =
      new ReplyCacheCodec<>(
          done -> ReplyCacheEntry.Value.DONE, (tables, value) -> NamespaceReader.done());

  public static final ReplyCacheCodec<Attributes> ATTRIBUTES =
      new ReplyCacheCodec<>(
          attributes -> new ReplyCacheEntry.Value(attributes.inode(), false),
          (tables, value) -> inode(tables, value).map(InodeRecord::attributes));

  public static final ReplyCacheCodec<CreateFileReply> CREATED =
      new ReplyCacheCodec<>(
          file -> new ReplyCacheEntry.Value(file.file().attributes().inode(), file.created()),
          (tables, value) ->
              inode(tables, value).map(i -> new CreateFileReply(i.describe(), value.created())));

  public static final ReplyCacheCodec<AttributesAndLayout> DESCRIBED =
      new ReplyCacheCodec<>(
          file -> new ReplyCacheEntry.Value(file.attributes().inode(), false),
          (tables, value) -> inode(tables, value).map(InodeRecord::describe));

  /** Returns the stored value as it is, since the inode may be in another partition. */
  public static final ReplyCacheCodec<ReplyCacheEntry.Value> VALUE =
      new ReplyCacheCodec<>(value -> value, (tables, value) -> Result.ok(value));

  /** For transactions: another attempt's outcome does not mean that this one has committed. */
  static final ReplyCacheCodec<CommitDecisionResult> DECIDED =
      new ReplyCacheCodec<>(
          commitDecisionResult ->
              commitDecisionResult instanceof CommitDecisionResult.Committed committed
                  ? committed.answer()
                  : ReplyCacheEntry.Value.DONE,
          (tables, value) -> Result.ok(new CommitDecisionResult.AlreadyApplied()));

  private final Function<T, ReplyCacheEntry.Value> toStored;
  private final BiFunction<PartitionMetadataReader, ReplyCacheEntry.Value, Result<T>> fromStored;

  private ReplyCacheCodec(
      Function<T, ReplyCacheEntry.Value> toStored,
      BiFunction<PartitionMetadataReader, ReplyCacheEntry.Value, Result<T>> fromStored) {
    this.toStored = toStored;
    this.fromStored = fromStored;
  }

  ReplyCacheEntry.Value toStored(T answer) {
    return toStored.apply(answer);
  }

  Result<T> fromStored(PartitionMetadataReader tables, ReplyCacheEntry.Value value) {
    return fromStored.apply(tables, value);
  }

  /** Fails with EXDEV if the inode is in another partition. */
  private static Result<InodeRecord> inode(
      PartitionMetadataReader tables, ReplyCacheEntry.Value value) {
    if (!tables.isLocal(value.inode())) {
      return NamespaceReader.existing(tables, value.inode());
    }
    return tables
        .inode(value.inode())
        .<Result<InodeRecord>>map(Result::ok)
        .orElse(
            Result.failed(
                Errno.ENOENT,
                "the change was applied, but inode " + value.inode() + " has since been removed"));
  }
}
