package io.troupe.sharding.security;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class PointerPlacesTest {
  @TempDir Path tmp;

  @Test
  void aTemporaryOneIsMadeByWhoWrites() {
    assertThat(PointerPlaces.temporary(tmp, false)).isEmpty();

    Path made = PointerPlaces.temporary(tmp, true).orElseThrow();

    assertThat(PointerPlaces.temporary(tmp, false)).contains(made);
  }

  @Test
  void andNotUsedWhereOthersMayHaveWrittenIt() throws IOException {
    Path made = PointerPlaces.temporary(tmp, true).orElseThrow();
    Path moved = Files.move(made, tmp.resolve("elsewhere"));

    Files.createSymbolicLink(made, moved);
    assertThat(PointerPlaces.temporary(tmp, true)).isEmpty();

    Files.delete(made);
    Files.setPosixFilePermissions(
        Files.move(moved, made), PosixFilePermissions.fromString("rwxrwxrwx"));
    assertThat(PointerPlaces.temporary(tmp, true)).isEmpty();
  }
}
