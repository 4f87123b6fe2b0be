package io.troupe.gateway.nio;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.FsException;
import io.troupe.actors.errors.Result;
import io.troupe.gateway.client.TroupeFile;
import java.io.IOException;
import java.nio.channels.ClosedChannelException;
import java.nio.file.AccessDeniedException;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.NoSuchFileException;
import java.nio.file.NotDirectoryException;
import java.nio.file.Path;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;

/**
 * Waits for results, and maps errors to the exceptions of {@code java.nio.file}. Stages complete
 * within the timeouts of {@code troupe.gateway}. An interrupt does not end the wait, because the
 * request's outcome would be unknown.
 */
final class NioErrorMapper {
  private NioErrorMapper() {}

  static <T> Result<T> await(CompletionStage<Result<T>> stage) {
    return stage.toCompletableFuture().join();
  }

  /** Returns the value, or throws the matching exception for this file. */
  static <T> T value(CompletionStage<Result<T>> stage, Path file) throws IOException {
    return value(await(stage), file);
  }

  static <T> T value(Result<T> result, Path file) throws IOException {
    return switch (result) {
      case Result.Ok<T>(T value) -> value;
      case Result.Failed<T>(Errno errno, String detail) -> throw of(errno, detail, file);
    };
  }

  /** Waits for a stage of the Java client, and translates its {@link FsException}. */
  static <T> T join(CompletionStage<T> stage, Path file) throws IOException {
    try {
      return stage.toCompletableFuture().join();
    } catch (CompletionException e) {
      if (e.getCause() instanceof FsException f) {
        throw of(f.errno(), f.detail(), file);
      }
      throw e;
    }
  }

  /** Closes the file, and throws if a write was lost. */
  static void close(TroupeFile file, Path path) throws IOException {
    try {
      file.close();
    } catch (FsException e) {
      throw of(e.errno(), e.detail(), path);
    }
  }

  /** Translates an exception from a stream of the Java client. */
  static IOException of(IOException failure, Path file) {
    return failure.getCause() instanceof FsException f ? of(f.errno(), f.detail(), file) : failure;
  }

  static IOException of(Errno errno, String detail, Path file) {
    String name = file.toString();
    return switch (errno) {
      case ENOENT, ESTALE -> new NoSuchFileException(name);
      case EEXIST -> new FileAlreadyExistsException(name);
      case ENOTEMPTY -> new DirectoryNotEmptyException(name);
      case ENOTDIR -> new NotDirectoryException(name);
      case EACCES, EPERM -> new AccessDeniedException(name, null, detail.isEmpty() ? null : detail);
      case EBADF -> new ClosedChannelException();
      default ->
          new FileSystemException(
              name,
              null,
              detail.isEmpty() ? strerror(errno) : strerror(errno) + " (" + detail + ")");
    };
  }

  /** Returns the wording of strerror(3), which programs match on. */
  private static String strerror(Errno errno) {
    return switch (errno) {
      case EIO -> "Input/output error";
      case EBUSY -> "Device or resource busy";
      case EXDEV -> "Invalid cross-device link";
      case EISDIR -> "Is a directory";
      case EINVAL -> "Invalid argument";
      case EFBIG -> "File too large";
      case ENOSPC -> "No space left on device";
      case EROFS -> "Read-only file system";
      case EMLINK -> "Too many links";
      case ERANGE -> "Numerical result out of range";
      case ENAMETOOLONG -> "File name too long";
      case ENODATA -> "No data available";
      case EOPNOTSUPP -> "Operation not supported";
      case ETIMEDOUT -> "Connection timed out";
      case EDQUOT -> "Disk quota exceeded";
      case E2BIG -> "Argument list too long";
      case ENOLCK -> "No locks available";
      default -> errno.name();
    };
  }

  /** Returns the exception for too many symbolic links, for which Troupe has no errno. */
  static IOException tooManyLinks(Path file) {
    return new FileSystemException(file.toString(), null, "Too many levels of symbolic links");
  }
}
