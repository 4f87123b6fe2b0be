package io.troupe.hadoop;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.FsException;
import io.troupe.actors.errors.Result;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import org.apache.hadoop.fs.FileAlreadyExistsException;
import org.apache.hadoop.fs.ParentNotDirectoryException;
import org.apache.hadoop.fs.Path;
import org.apache.hadoop.fs.PathIOException;
import org.apache.hadoop.fs.PathIsNotEmptyDirectoryException;
import org.apache.hadoop.security.AccessControlException;

/** Waits for the client, and turns its errors into Hadoop's exceptions. */
final class HadoopErrors {
  private HadoopErrors() {}

  /** Ignores interrupts, because an abandoned call would go on to open, delete or fill a buffer. */
  static <T> T await(Path path, CompletionStage<T> stage) throws IOException {
    try {
      return stage.toCompletableFuture().join();
    } catch (CompletionException e) {
      throw e.getCause() instanceof FsException f
          ? of(path, f.errno(), String.valueOf(f.getMessage()))
          : new IOException(path.toString(), e.getCause());
    }
  }

  static <T> T call(Path path, CompletionStage<Result<T>> stage) throws IOException {
    return value(path, await(path, stage));
  }

  static <T> T value(Path path, Result<T> result) throws IOException {
    return switch (result) {
      case Result.Ok<T>(T value) -> value;
      case Result.Failed<T> f ->
          throw of(path, f.errno(), (f.errno().words() + " " + f.detail()).strip());
    };
  }

  static boolean failedWith(Result<?> result, Errno... errors) {
    return result instanceof Result.Failed<?> f && List.of(errors).contains(f.errno());
  }

  static IOException of(Path path, Errno errno, String cause) {
    String text = path + ": " + cause;
    return switch (errno) {
      case ENOENT, ESTALE -> new FileNotFoundException(text);
      case EEXIST, EISDIR -> new FileAlreadyExistsException(text);
      case ENOTDIR -> new ParentNotDirectoryException(text);
      case ENOTEMPTY -> new PathIsNotEmptyDirectoryException(path.toString());
      case EACCES, EPERM -> new AccessControlException(text);
      default -> new PathIOException(path.toString(), cause);
    };
  }
}
