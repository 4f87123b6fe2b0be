package io.troupe.osd.store;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class PageCacheAdmissionTest {
  private static final int MIB = 1 << 20;

  private final PageCacheAdmission admission = new PageCacheAdmission();

  @Test
  void aStreamBypassesTheCacheUntilItIsReadAgain() {
    for (long offset = 4096; offset < 8 * MIB; offset += MIB) {
      assertThat(admission.admitRead(offset, MIB)).isFalse();
    }

    assertThat(admission.admitRead(4096 + MIB, MIB)).isTrue();
  }

  @Test
  void smallReadsAlwaysUseTheCache() {
    assertThat(admission.admitRead(0, PageCacheAdmission.LARGE_READ_BYTES - 4096)).isTrue();
  }

  @Test
  void writtenDataIsReadFromTheCacheUnlessItWasEvicted() {
    admission.recordBufferedWrite(0, 2 * MIB);
    admission.recordEviction(0, MIB);

    assertThat(admission.admitRead(0, MIB)).isFalse();
    assertThat(admission.admitRead(MIB, MIB)).isTrue();
  }
}
