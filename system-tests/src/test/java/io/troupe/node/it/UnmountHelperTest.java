package io.troupe.node.it;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests {@code bin/umount.troupe} with stubs of the launcher and of umount(8). */
final class UnmountHelperTest {
  @ParameterizedTest
  @CsvSource({
    "-v -t fuse.troupe, 0, 0, umount --flush-only /mnt/a b;-iv /mnt/a b;",
    "-n, 1, 32, umount --flush-only /mnt/a b;",
    "-f, 1, 0, -if /mnt/a b;",
    "-l, 1, 0, -il /mnt/a b;"
  })
  void unmountsOnlyAfterAFlushUnlessForced(
      String flags, int flushStatus, int status, String calls, @TempDir Path dir) {
    ShellRunner.run(
        dir,
        """
        mkdir bin && cp '%s' bin
        printf '#!/bin/sh\\necho -n "$*;"\\n' | tee bin/umount >bin/troupe
        echo 'exit %d' >>bin/troupe
        chmod +x bin/*
        """
            .formatted(Path.of("..", "bin", "umount.troupe").toAbsolutePath(), flushStatus));

    assertThat(
            ShellRunner.attempt(dir, "PATH=$PWD/bin:$PATH bin/umount.troupe '/mnt/a b' " + flags))
        .isEqualTo(new ShellRunner.Outcome(status, calls));
  }
}
