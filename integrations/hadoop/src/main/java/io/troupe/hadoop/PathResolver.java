package io.troupe.hadoop;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.Caller;
import io.troupe.actors.fs.Name;
import io.troupe.gateway.fs.InodeFileSystem;
import io.troupe.gateway.succession.IdempotencyRecord;
import java.io.IOException;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.apache.hadoop.fs.Path;

/** Finds and makes the directories of a path. It follows no symbolic link. */
record PathResolver(InodeFileSystem fs, Caller caller) {
  /** Names the user of a change, for the checks of a restricted key and for the audit log. */
  IdempotencyRecord user() {
    return IdempotencyRecord.NONE.by(caller.uid());
  }

  <T> Result<T> change(Path path, Supplier<CompletionStage<Result<T>>> call) throws IOException {
    return HadoopErrors.await(path, user().during(call));
  }

  static Name nameOf(Path path) {
    return Name.of(path.getName());
  }

  /** A file on the way counts as a missing directory, as in HDFS. */
  Optional<Attributes> find(Path path) throws IOException {
    if (path.isRoot()) {
      return Optional.of(HadoopErrors.call(path, fs.getAttributes(fs.root())));
    }
    Optional<Attributes> parent = find(path.getParent()).filter(Attributes::isDirectory);
    if (parent.isEmpty()) {
      return parent;
    }
    Result<Attributes> found =
        HadoopErrors.await(path, fs.lookup(parent.get().inode(), nameOf(path)));
    return HadoopErrors.failedWith(found, Errno.ENOENT, Errno.ESTALE)
        ? Optional.empty()
        : Optional.of(HadoopErrors.value(path, found));
  }

  Attributes require(Path path) throws IOException {
    return find(path)
        .orElseThrow(() -> HadoopErrors.of(path, Errno.ENOENT, "no such file or directory"));
  }

  /**
   * Returns the inode of a directory, which it makes with its missing ancestors.
   *
   * @param ifFile the error if the path itself is a file
   */
  long makeDirectories(Path path, int mode, Errno ifFile) throws IOException {
    Optional<Attributes> found = find(path);
    if (found.isEmpty()) {
      long parent = makeDirectories(path.getParent(), mode | 0300, Errno.ENOTDIR);
      Result<Attributes> made =
          change(path, () -> fs.makeDirectory(parent, nameOf(path), mode, caller));
      found =
          Optional.of(
              HadoopErrors.failedWith(made, Errno.EEXIST)
                  ? require(path)
                  : HadoopErrors.value(path, made));
    }
    return found
        .filter(Attributes::isDirectory)
        .orElseThrow(() -> HadoopErrors.of(path, ifFile, "is not a directory"))
        .inode();
  }
}
