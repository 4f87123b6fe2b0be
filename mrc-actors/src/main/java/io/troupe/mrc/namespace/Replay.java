package io.troupe.mrc.namespace;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.volume.CreatedFile;
import io.troupe.actors.volume.FileDescription;
import java.util.function.BiFunction;
import java.util.function.Function;

/**
 * Converts one type of reply to and from its stored form, for retries. A rebuilt reply shows the
 * inode's current state, which other clients may have changed.
 */
public final class Replay<T> {
  public static final Replay<Done> DONE =
      new Replay<>(done -> Outcome.Value.DONE, (tree, value) -> Namespace.done());

  public static final Replay<Attributes> ATTRIBUTES =
      new Replay<>(
          attributes -> new Outcome.Value(attributes.inode(), false),
          (tree, value) -> inode(tree, value).map(InodeRecord::attributes));

  public static final Replay<CreatedFile> CREATED =
      new Replay<>(
          file -> new Outcome.Value(file.file().attributes().inode(), file.created()),
          (tree, value) ->
              inode(tree, value).map(i -> new CreatedFile(i.describe(), value.created())));

  public static final Replay<FileDescription> DESCRIBED =
      new Replay<>(
          file -> new Outcome.Value(file.attributes().inode(), false),
          (tree, value) -> inode(tree, value).map(InodeRecord::describe));

  /** Returns the stored value as it is, since the inode may be in another partition. */
  public static final Replay<Outcome.Value> VALUE =
      new Replay<>(value -> value, (tree, value) -> Result.ok(value));

  /** For transactions: another attempt's outcome does not mean that this one has committed. */
  static final Replay<Decided> DECIDED =
      new Replay<>(
          decided -> decided instanceof Decided.Now now ? now.answer() : Outcome.Value.DONE,
          (tree, value) -> Result.ok(new Decided.Before(value)));

  private final Function<T, Outcome.Value> remember;
  private final BiFunction<Tree, Outcome.Value, Result<T>> recall;

  private Replay(
      Function<T, Outcome.Value> remember, BiFunction<Tree, Outcome.Value, Result<T>> recall) {
    this.remember = remember;
    this.recall = recall;
  }

  Outcome.Value remember(T answer) {
    return remember.apply(answer);
  }

  Result<T> recall(Tree tree, Outcome.Value value) {
    return recall.apply(tree, value);
  }

  /** Fails with EXDEV if the inode is in another partition. */
  private static Result<InodeRecord> inode(Tree tree, Outcome.Value value) {
    if (!tree.isHere(value.inode())) {
      return Namespace.existing(tree, value.inode());
    }
    return tree.inode(value.inode())
        .<Result<InodeRecord>>map(Result::ok)
        .orElse(
            Result.failed(
                Errno.ENOENT,
                "the change was applied, but inode " + value.inode() + " has since been removed"));
  }
}
