package io.troupe.fuse.protocol;

import static java.lang.foreign.ValueLayout.JAVA_BYTE;
import static java.lang.foreign.ValueLayout.JAVA_INT_UNALIGNED;
import static java.lang.foreign.ValueLayout.JAVA_LONG_UNALIGNED;
import static org.assertj.core.api.Assertions.assertThat;

import java.lang.foreign.MemorySegment;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Test;

/** Checks the request decoders against the {@code offsetof} values of the kernel's header. */
class FuseRequestLayoutTest {
  private static final long AT = 5;

  private final MemorySegment s = MemorySegment.ofArray(new byte[256]);

  private void i(long offset, int value) {
    s.set(JAVA_INT_UNALIGNED, AT + offset, value);
  }

  private void l(long offset, long value) {
    s.set(JAVA_LONG_UNALIGNED, AT + offset, value);
  }

  private void text(long offset, String text) {
    byte[] bytes = text.getBytes(StandardCharsets.ISO_8859_1);
    MemorySegment.copy(bytes, 0, s, JAVA_BYTE, AT + offset, bytes.length);
  }

  @Test
  void header() {
    i(0, 100);
    i(4, FuseOpcode.RENAME2);
    l(8, 11);
    l(16, 12);
    i(24, 13);
    i(28, 14);

    assertThat(FuseRequestHeader.length(s, AT)).isEqualTo(100);
    assertThat(FuseRequestHeader.opcode(s, AT)).isEqualTo(45);
    assertThat(FuseRequestHeader.unique(s, AT)).isEqualTo(11);
    assertThat(FuseRequestHeader.nodeId(s, AT)).isEqualTo(12);
    assertThat(FuseRequestHeader.uid(s, AT)).isEqualTo(13);
    assertThat(FuseRequestHeader.gid(s, AT)).isEqualTo(14);

    MemorySegment written = MemorySegment.ofArray(new byte[40]);
    FuseRequestHeader.write(written, 0, 100, FuseOpcode.RENAME2, 11, 12, 13, 14);
    assertThat(written.toArray(JAVA_BYTE)).isEqualTo(s.asSlice(AT, 40).toArray(JAVA_BYTE));
  }

  @Test
  void initWithAndWithoutTheSecondWordOfFlags() {
    i(0, 7);
    i(4, 45);
    i(8, 131072);
    i(12, (int) FuseInitFlags.INIT_EXT | 1);
    i(16, 0x80);

    assertThat(FuseInitRequest.read(s, AT, 64))
        .isEqualTo(new FuseInitRequest(7, 45, 131072, (0x80L << 32) | FuseInitFlags.INIT_EXT | 1));
    assertThat(FuseInitRequest.read(s, AT, 16).flags()).isEqualTo(FuseInitFlags.INIT_EXT | 1);

    i(12, 0x80000001);
    assertThat(FuseInitRequest.read(s, AT, 64).flags()).isEqualTo(0x80000001L);
  }

  @Test
  void setAttr() {
    i(0, FuseSetAttrRequest.MODE | FuseSetAttrRequest.KILL_SUIDGID);
    l(16, 1L << 40);
    l(32, -1);
    l(40, 2);
    l(48, 3);
    i(56, 4);
    i(60, 5);
    i(64, 6);
    i(68, 0100755);
    i(76, 1000);
    i(80, -1);

    assertThat(FuseSetAttrRequest.valid(s, AT)).isEqualTo(0x801);
    assertThat(FuseSetAttrRequest.size(s, AT)).isEqualTo(1L << 40);
    assertThat(FuseSetAttrRequest.atimeSeconds(s, AT)).isEqualTo(-1);
    assertThat(FuseSetAttrRequest.mtimeSeconds(s, AT)).isEqualTo(2);
    assertThat(FuseSetAttrRequest.ctimeSeconds(s, AT)).isEqualTo(3);
    assertThat(FuseSetAttrRequest.atimeNanos(s, AT)).isEqualTo(4);
    assertThat(FuseSetAttrRequest.mtimeNanos(s, AT)).isEqualTo(5);
    assertThat(FuseSetAttrRequest.ctimeNanos(s, AT)).isEqualTo(6);
    assertThat(FuseSetAttrRequest.mode(s, AT)).isEqualTo(0100755);
    assertThat(FuseSetAttrRequest.uid(s, AT)).isEqualTo(1000);
    assertThat(FuseSetAttrRequest.gid(s, AT)).isEqualTo(-1);
  }

  @Test
  void openAndCreate() {
    i(0, 01 | 0200 | 01000);
    i(4, 1);
    assertThat(FuseOpenRequest.isReadOnly(FuseOpenRequest.flags(s, AT))).isFalse();
    assertThat(FuseOpenRequest.isReadOnly(0)).isTrue();
    assertThat(FuseOpenRequest.isExclusive(FuseOpenRequest.flags(s, AT))).isTrue();
    assertThat(FuseOpenRequest.truncates(FuseOpenRequest.flags(s, AT))).isTrue();
    assertThat(FuseOpenRequest.killsPrivileges(s, AT)).isTrue();

    i(4, 0100600);
    i(12, 1);
    assertThat(FuseCreateRequest.mode(s, AT)).isEqualTo(0100600);
    assertThat(FuseCreateRequest.killsPrivileges(s, AT)).isTrue();
    i(12, 0);
    assertThat(FuseCreateRequest.killsPrivileges(s, AT)).isFalse();
    assertThat(FuseCreateRequest.BYTES).isEqualTo(16);
  }

  @Test
  void readAndWrite() {
    l(0, 21);
    l(8, 22);
    i(16, 23);
    i(20, 1 << 2);

    assertThat(FuseReadRequest.handle(s, AT)).isEqualTo(21);
    assertThat(FuseReadRequest.offset(s, AT)).isEqualTo(22);
    assertThat(FuseReadRequest.size(s, AT)).isEqualTo(23);
    assertThat(FuseReadRequest.BYTES).isEqualTo(40);
    assertThat(FuseWriteRequest.handle(s, AT)).isEqualTo(21);
    assertThat(FuseWriteRequest.offset(s, AT)).isEqualTo(22);
    assertThat(FuseWriteRequest.size(s, AT)).isEqualTo(23);
    assertThat(FuseWriteRequest.killsPrivileges(s, AT)).isTrue();
    assertThat(FuseWriteRequest.BYTES).isEqualTo(40);
    assertThat(FuseFileHandleRequest.handle(s, AT)).isEqualTo(21);
  }

  @Test
  void namesFollowTheFixedParts() {
    l(0, 99);
    i(8, FuseRenameRequest.EXCHANGE);
    text(16, "old\0new\0");

    assertThat(FuseRenameRequest.newDirectory(s, AT)).isEqualTo(99);
    assertThat(FuseRenameRequest.flags(s, AT)).isEqualTo(2);
    assertThat(FuseLinkRequest.inode(s, AT)).isEqualTo(99);
    long names = AT + FuseRenameRequest.BYTES_WITH_FLAGS;
    assertThat(CStringReader.read(s, names, 250)).asString().isEqualTo("old");
    assertThat(CStringReader.read(s, names + 4, 250)).asString().isEqualTo("new");
    assertThat(CStringReader.read(s, names, names + 2)).as("no NUL").asString().isEqualTo("ol");
    assertThat(CStringReader.read(s, names, names)).isEmpty();
  }

  @Test
  void nodesAndDirectories() {
    i(0, 0060600);
    i(4, 0x0801);

    assertThat(FuseMknodRequest.mode(s, AT)).isEqualTo(0060600);
    assertThat(FuseMknodRequest.rdev(s, AT)).isEqualTo(0x0801);
    assertThat(FuseMknodRequest.BYTES).isEqualTo(16);
    assertThat(FuseMkdirRequest.mode(s, AT)).isEqualTo(0060600);
    assertThat(FuseMkdirRequest.BYTES).isEqualTo(8);
  }

  @Test
  void extendedAttributes() {
    i(0, 12);
    i(4, FuseXattrRequest.REPLACE);

    assertThat(FuseXattrRequest.size(s, AT)).isEqualTo(12);
    assertThat(FuseXattrRequest.flags(s, AT)).isEqualTo(2);
    assertThat(FuseXattrRequest.SET_BYTES).isEqualTo(16);
    assertThat(FuseXattrRequest.GET_BYTES).isEqualTo(8);
  }

  @Test
  void allocations() {
    l(0, 7);
    l(8, 4096);
    l(16, 100);
    i(24, FuseFallocateRequest.KEEP_SIZE);

    assertThat(FuseFallocateRequest.handle(s, AT)).isEqualTo(7);
    assertThat(FuseFallocateRequest.offset(s, AT)).isEqualTo(4096);
    assertThat(FuseFallocateRequest.length(s, AT)).isEqualTo(100);
    assertThat(FuseFallocateRequest.mode(s, AT)).isEqualTo(1);
  }

  @Test
  void forgottenInodes() {
    i(0, 2);
    l(8, 31);
    l(16, 1);
    l(24, 32);
    l(32, 5);

    assertThat(FuseForgetRequest.count(s, AT)).isEqualTo(2);
    assertThat(FuseForgetRequest.nodeId(s, AT, 0)).isEqualTo(31);
    assertThat(FuseForgetRequest.nodeId(s, AT, 1)).isEqualTo(32);
  }
}
