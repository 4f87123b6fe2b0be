package io.troupe.node.cli.output;

import com.typesafe.config.ConfigException;
import io.troupe.actors.errors.FsException;
import io.troupe.backup.BackupException;
import io.troupe.lsm.CorruptionException;
import io.troupe.lsm.StoreException;
import io.troupe.node.config.ConfigurationException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.NoSuchFileException;
import java.util.Optional;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import org.jspecify.annotations.Nullable;

/**
 * Turns a command's exception into a one-line message with the root cause and the remedy. All
 * subcommands report failures through this class.
 */
public final class ErrorMessageFormatter {
  private ErrorMessageFormatter() {}

  /**
   * Returns the message, or empty for an unexpected exception, which is a bug and needs its stack
   * trace.
   */
  public static Optional<String> of(Throwable failure) {
    return Optional.ofNullable(
            switch (failure) {
              case CommandFailedException f -> f.getMessage();
              case BackupException f -> f.getMessage();
              case ConfigurationException f -> f.getMessage();
              case FsException f -> ofFsException(f);
              case CorruptionException f -> ofCorruption(f);
              case StoreException f -> f.getMessage();
              case IOException f -> ofIoException(f);
              case UncheckedIOException f -> withCause(f);
              case ExecutionException f -> ofCause(f);
              case CompletionException f -> ofCause(f);
              case ConfigException f -> f.getMessage();
              case InterruptedException _ -> "interrupted";
              case IllegalStateException f -> withCause(f);
              case IllegalArgumentException f -> withCause(f);
              default -> null;
            })
        .map(ErrorMessageFormatter::singleLine);
  }

  public static String singleLine(String text) {
    return text.strip().replaceAll("\\s*\\R\\s*", "; ");
  }

  /** Appends the errno's text if the detail is a path, because a path does not state the cause. */
  private static String ofFsException(FsException f) {
    String detail = f.detail();
    if (detail.isEmpty()) {
      return f.errno().words();
    }
    return detail.startsWith("/") ? detail + ": " + f.errno().words() : detail;
  }

  private static String ofCorruption(CorruptionException e) {
    return e.getMessage()
        + "; stop the node, then run troupe lsm verify on its lsm directory to list the"
        + " damage, and troupe lsm repair to repair it";
  }

  private static @Nullable String ofCause(Exception e) {
    return e.getCause() == null ? null : of(e.getCause()).orElse(null);
  }

  /**
   * Returns the exception's message, followed by that of its cause unless it already contains it.
   */
  private static @Nullable String withCause(RuntimeException e) {
    Throwable cause = e.getCause();
    String own = e.getMessage();
    String causeMessage = cause == null ? null : of(cause).orElse(null);
    if (own == null || (cause != null && own.equals(cause.toString()))) {
      return causeMessage;
    }
    return causeMessage == null || own.contains(causeMessage) ? own : own + ": " + causeMessage;
  }

  private static @Nullable String ofIoException(IOException e) {
    if (!(e instanceof FileSystemException f) || !f.getClass().getName().startsWith("java.")) {
      return e.getMessage();
    }
    return switch (f) {
      case AccessDeniedException a -> "permission denied: " + a.getFile();
      case NoSuchFileException n when n.getReason() == null -> n.getFile() + " does not exist";
      case FileAlreadyExistsException a -> a.getFile() + " already exists";
      default -> f.getMessage();
    };
  }
}
