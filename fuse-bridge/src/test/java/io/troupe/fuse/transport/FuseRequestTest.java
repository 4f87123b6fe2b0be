package io.troupe.fuse.transport;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import io.troupe.fuse.libc.FileDescriptorSyscalls;
import io.troupe.fuse.libc.MmapAllocator;
import java.io.RandomAccessFile;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

final class FuseRequestTest {
  @Test
  void readsOnlyIntoResidentMemory() throws Exception {
    FuseDeviceChannel empty =
        FuseDeviceChannel.of(FileDescriptorSyscalls.openReadWrite("/dev/null"));
    try (FuseRequestPool pool = new FuseRequestPool(1);
        RandomAccessFile pagemap = new RandomAccessFile("/proc/self/pagemap", "r")) {
      FuseRequest request = pool.acquire();
      assertThatIOException().isThrownBy(() -> request.receive(empty));
      pool.release(request);

      byte[] entry = new byte[Long.BYTES];
      pagemap.seek(
          (request.memory().address() + FuseRequest.MEMORY_BYTES - 1)
              / MmapAllocator.PAGE_BYTES
              * Long.BYTES);
      pagemap.readFully(entry);
      assertThat(entry[7]).as("bit 63 of the last page's entry: present").isNegative();
    } finally {
      empty.close();
    }
  }

  @Test
  void runsEveryReplyAction() throws Exception {
    List<String> ran = new ArrayList<>();
    try (FuseRequestPool pool = new FuseRequestPool(1)) {
      FuseRequest request = pool.acquire();
      request.onReplied(() -> ran.add("first"));
      request.onReplied(() -> ran.add("second"));

      request.noReply();
      pool.release(request);
    }

    assertThat(ran).containsExactly("first", "second");
  }
}
