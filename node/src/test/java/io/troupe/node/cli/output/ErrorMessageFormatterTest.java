package io.troupe.node.cli.output;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.FsException;
import io.troupe.actors.security.TlsKeyFile;
import io.troupe.node.cli.volume.SetReplicaCountCommand;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.concurrent.ExecutionException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class ErrorMessageFormatterTest {
  @Test
  void reportsTheRootCause() {
    IOException cause = new IOException("the disk is gone");

    assertThat(ErrorMessageFormatter.of(new ExecutionException(cause)))
        .contains("the disk is gone");
    assertThat(ErrorMessageFormatter.of(new UncheckedIOException(cause)))
        .contains("the disk is gone");
    assertThat(ErrorMessageFormatter.of(new IllegalStateException("cannot start", cause)))
        .contains("cannot start: the disk is gone");
    assertThat(ErrorMessageFormatter.of(new IllegalStateException("as the disk is gone", cause)))
        .contains("as the disk is gone");
  }

  @Test
  void isOneLine() {
    assertThat(ErrorMessageFormatter.of(new IllegalArgumentException("one\n  two\n")))
        .contains("one; two");
  }

  @Test
  void namesTheFileAndNoClass() {
    assertThat(ErrorMessageFormatter.of(new AccessDeniedException("/data")))
        .contains("permission denied: /data");
    assertThat(ErrorMessageFormatter.of(new NoSuchFileException("/data")))
        .contains("/data does not exist");
  }

  @Test
  void explainsFailedFileSystemCalls() {
    assertThat(ErrorMessageFormatter.of(new FsException(Errno.ENOENT, "/a b")))
        .contains("/a b: no such file or directory");
    assertThat(ErrorMessageFormatter.of(new FsException(Errno.ENOENT, "no volume a")))
        .contains("no volume a");
    assertThat(ErrorMessageFormatter.of(new FsException(Errno.EIO, "")))
        .contains("input/output error");
  }

  @Test
  void unexpectedExceptionHasNoMessage() {
    assertThat(ErrorMessageFormatter.of(new NullPointerException("x"))).isEmpty();
    assertThat(ErrorMessageFormatter.of(new ExecutionException(new ClassCastException("x"))))
        .isEmpty();
  }

  @Test
  void aMissingKeyHasOneCause(@TempDir Path dir) {
    Path file = dir.resolve("laptop.pem");
    String detail = String.valueOf(catchThrowable(() -> new TlsKeyFile(file).read()).getMessage());

    assertThat(ErrorMessageFormatter.of(new FsException(Errno.EACCES, detail)))
        .contains("the file " + file + " does not exist");
  }

  @Test
  void replicasSetCountsItsFailures() {
    assertThat(SetReplicaCountCommand.failures(0)).isEmpty();
    assertThat(SetReplicaCountCommand.failures(2)).contains("2 failed", "run the command again");
  }
}
