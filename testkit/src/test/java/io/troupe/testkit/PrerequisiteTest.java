package io.troupe.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

final class PrerequisiteTest {
  @Test
  void namesAllMissingPackagesInOneCommand() {
    assertThat(
            Prerequisite.remedy(List.of(Prerequisite.ROOT, Prerequisite.FIO, Prerequisite.SQLITE)))
        .isEqualTo("run as root; apt-get install fio sqlite3");
  }

  @Test
  void suggestsNoInstallationWhenNoPackageIsMissing() {
    assertThat(Prerequisite.remedy(List.of(Prerequisite.FUSE_DEVICE)))
        .isEqualTo("provide a writable /dev/fuse");
  }
}
