package io.troupe.node.it;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The packaging script, in a checkout whose programs are stubs. */
final class PackageScriptTest {
  @Test
  void aFailedTrainingLeavesNoPackage(@TempDir Path dir) {
    ShellRunner.run(
        dir,
        "mkdir -p node/src && cp -r '%s' node/src"
            .formatted(Path.of("../node/src/dist").toAbsolutePath()));
    ShellRunner.run(
        dir,
        """
        mkdir bin docs examples
        touch application.conf LICENSE README.md CHANGELOG.md troupe-node-1-all.jar
        touch bin/mount.troupe bin/umount.troupe bin/jlink
        echo "echo java.home = $PWD" >bin/troupe
        echo 'shift 2; for f; do install -D /dev/null "$f"; done' >bin/jar
        echo 'exit 1' >bin/train
        chmod +x bin/*
        """);

    ShellRunner.Outcome outcome =
        ShellRunner.attempt(
            dir,
            "TROUPE_CACHE= TROUPE_RUNTIME=no node/src/dist/package ./troupe-node-1-all.jar out");

    assertThat(outcome.output()).contains("bin/train failed");
    assertThat(outcome.status()).isOne();
    assertThat(dir.resolve("out")).isEmptyDirectory();
  }
}
