package io.troupe.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

final class TestPrerequisiteTest {
  @Test
  void namesAllMissingPackagesInOneCommand() {
    assertThat(
            TestPrerequisite.remedy(
                List.of(TestPrerequisite.ROOT, TestPrerequisite.FIO, TestPrerequisite.SQLITE)))
        .isEqualTo("run as root; apt-get install fio sqlite3");
  }

  @Test
  void suggestsNoInstallationWhenNoPackageIsMissing() {
    assertThat(TestPrerequisite.remedy(List.of(TestPrerequisite.FUSE_DEVICE)))
        .isEqualTo("provide a writable /dev/fuse");
  }
}
