package io.troupe.fuse.transport;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import io.troupe.fuse.libc.Descriptors;
import io.troupe.fuse.libc.Pages;
import java.io.RandomAccessFile;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

final class RequestTest {
  @Test
  void readsOnlyIntoResidentMemory() throws Exception {
    DeviceChannel empty = DeviceChannel.of(Descriptors.openReadWrite("/dev/null"));
    try (RequestPool pool = new RequestPool(1);
        RandomAccessFile pagemap = new RandomAccessFile("/proc/self/pagemap", "r")) {
      Request request = pool.take();
      assertThatIOException().isThrownBy(() -> request.receive(empty));
      pool.give(request);

      byte[] entry = new byte[Long.BYTES];
      pagemap.seek(
          (request.memory().address() + Request.MEMORY_BYTES - 1) / Pages.PAGE_BYTES * Long.BYTES);
      pagemap.readFully(entry);
      assertThat(entry[7]).as("bit 63 of the last page's entry: present").isNegative();
    } finally {
      empty.close();
    }
  }

  @Test
  void runsEveryReplyAction() throws Exception {
    List<String> ran = new ArrayList<>();
    try (RequestPool pool = new RequestPool(1)) {
      Request request = pool.take();
      request.onReplied(() -> ran.add("first"));
      request.onReplied(() -> ran.add("second"));

      request.noReply();
      pool.give(request);
    }

    assertThat(ran).containsExactly("first", "second");
  }
}
