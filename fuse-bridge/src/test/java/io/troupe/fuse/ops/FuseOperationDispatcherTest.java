package io.troupe.fuse.ops;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.ask.AsyncResultCombinators;
import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.Caller;
import io.troupe.actors.fs.FileTime;
import io.troupe.actors.fs.Name;
import io.troupe.actors.volume.AttributeChange;
import io.troupe.actors.volume.XattrMode;
import io.troupe.fuse.FileSystemInterceptor;
import io.troupe.fuse.memory.MemoryFileSystem;
import io.troupe.fuse.protocol.FuseAttrReply;
import io.troupe.fuse.protocol.FuseDirent;
import io.troupe.fuse.protocol.FuseEntryReply;
import io.troupe.fuse.protocol.FuseInitFlags;
import io.troupe.fuse.protocol.FuseInitReply;
import io.troupe.fuse.protocol.FuseInvalidateInodeNotification;
import io.troupe.fuse.protocol.FuseOpcode;
import io.troupe.fuse.protocol.FuseOpenReply;
import io.troupe.fuse.protocol.FuseSetAttrRequest;
import io.troupe.fuse.protocol.KernelCacheTimeout;
import io.troupe.fuse.transport.FuseRequestHandler;
import io.troupe.gateway.succession.IdempotencyRecord;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the operations with encoded FUSE requests and a fake kernel. */
@Timeout(30)
class FuseOperationDispatcherTest {
  private static final KernelCacheTimeout SECOND = new KernelCacheTimeout(1, 0);
  private static final KernelCachePolicy CACHING =
      new KernelCachePolicy(SECOND, SECOND, KernelCacheTimeout.NONE, true, true);

  /** FUSE_WRITE_KILL_SUIDGID of linux/fuse.h. */
  private static final int KILL_SUIDGID = 4;

  private static final int O_APPEND = 02000;

  private static final Instant NOW = Instant.parse("2020-02-03T04:05:06.000000007Z");

  private final MemoryFileSystem memory = MemoryFileSystem.inline();
  private final FileSystemInterceptor calls =
      new FileSystemInterceptor(memory, (m, a) -> Optional.empty());
  private Instant now = NOW;
  private CompletableFuture<Void> handlerReturned = new CompletableFuture<>();
  private final FuseOperationDispatcher fuseOperationDispatcher =
      new FuseOperationDispatcher(calls.fs(), CACHING, () -> now, true);
  @AutoClose private FakeFuseKernel kernel = new FakeFuseKernel(fuseOperationDispatcher);

  private void serve(FuseRequestHandler other) {
    kernel.close();
    kernel = new FakeFuseKernel(other);
  }

  private FakeFuseKernel.Reply init(int major, int minor, long flags) {
    return kernel.call(
        FuseOpcode.INIT, 0, major, minor, 131072, (int) flags, (int) (flags >>> 32), new byte[44]);
  }

  private Attributes file(String name, int mode) {
    return memory
        .makeNode(1, Name.of(name), 0100000 | mode, 0, new Caller(5, 6))
        .toCompletableFuture()
        .join()
        .orThrow();
  }

  @Test
  void anUnmappedUserOpensOnlyTheFileThatItHasCreated() {
    Caller nobody = new Caller(65534, 65534);
    FileSystemInterceptor mapped =
        new FileSystemInterceptor(
            memory,
            (method, a) ->
                switch (method) {
                  case "ownsCreatedFiles" -> Optional.of(false);
                  case "create" ->
                      Optional.of(
                          memory.create(1, (Name) a[1], 0644, nobody, (Boolean) a[4], false));
                  default -> Optional.empty();
                });
    serve(new FuseOperationDispatcher(mapped.fs(), CACHING, () -> now, true));

    assertThat(kernel.call(FuseOpcode.CREATE, 1, 1, 0644, 0, 0, "f").error()).isZero();
    assertThat(kernel.call(FuseOpcode.CREATE, 1, 1, 0644, 0, 0, "f").error())
        .isEqualTo(-Errno.ESTALE.code());
  }

  @Test
  void eachFsyncReachesTheFileSystemAndSoDoesTheEndOfTheMount() {
    long handle =
        memory
            .create(1, Name.of("f"), 0644, new Caller(5, 6), true, false)
            .toCompletableFuture()
            .join()
            .orThrow()
            .handle();

    assertThat(kernel.call(FuseOpcode.FSYNC, 2, handle, 0, 0).error()).isZero();
    assertThat(calls.calls("fsync")).isEqualTo(1);
    assertThat(kernel.call(FuseOpcode.FLUSH, 2, handle, 0L, 0L).error()).isZero();
    assertThat(calls.calls("fsync")).isEqualTo(1);
    assertThat(kernel.call(FuseOpcode.FSYNCDIR, 1, 0L, 0, 0).error()).isZero();
    assertThat(calls.calls("fsyncDirectory")).isEqualTo(1);
    assertThat(kernel.call(FuseOpcode.UNLINK, 1, "f").error()).isZero();
    assertThat(fuseOperationDispatcher.flushAndReleaseAll()).isCompleted();
    assertThat(calls.calls("sync")).isEqualTo(1);
  }

  @Test
  void negotiatesOnlyOfferedFlags() {
    FakeFuseKernel.Reply r =
        init(7, 45, FuseInitFlags.INIT_EXT | FuseInitFlags.PARALLEL_DIROPS | 1L << 33);

    FuseInitReply out = FuseInitReply.read(r.body(), 0);
    assertThat(r.error()).isZero();
    assertThat(out.major()).isEqualTo(7);
    assertThat(out.flags()).isEqualTo(FuseInitFlags.INIT_EXT | FuseInitFlags.PARALLEL_DIROPS);
    assertThat(out.maxWriteBytes()).isEqualTo(1 << 20);
    assertThat(out.maxPages()).isEqualTo(256);
    assertThat(fuseOperationDispatcher.isReady()).isTrue();
  }

  @Test
  void offersItsVersionToANewerKernel() {
    assertThat(FuseInitReply.read(init(8, 1, 0).body(), 0).major()).isEqualTo(7);
    assertThat(fuseOperationDispatcher.isReady()).isFalse();

    init(7, 99, 0);
    assertThat(fuseOperationDispatcher.isReady()).isTrue();
  }

  @Test
  void refusesAKernelThatIsTooOld() {
    assertThat(init(7, 30, 0).error()).isNegative();
    assertThat(fuseOperationDispatcher.isReady()).isFalse();
  }

  @Test
  void unknownOpcodesGetEnosys() {
    assertThat(kernel.call(48, 1, new byte[56]).error()).isEqualTo(-38);
    assertThat(kernel.call(63, 1).error()).isEqualTo(-38);
    assertThat(kernel.call(4096, 1).error()).isEqualTo(-38);
    assertThat(kernel.call(0, 1).error()).isEqualTo(-38);
  }

  @Test
  void replyCarriesTheRequestId() {
    FakeFuseKernel.Reply first = kernel.call(FuseOpcode.GETATTR, 1, new byte[16]);
    FakeFuseKernel.Reply second = kernel.call(FuseOpcode.GETATTR, 77, new byte[16]);

    assertThat(first.error()).isZero();
    assertThat(FuseAttrReply.attributes(first.body(), 0).inode()).isEqualTo(1);
    assertThat(second.unique()).isEqualTo(first.unique() + 1);
    assertThat(second.error()).isEqualTo(-Errno.ESTALE.code());
  }

  @Test
  void sendsNoReplyToForgetAndInterrupt() {
    kernel.send(FuseOpcode.FORGET, 1, 1L);
    kernel.send(FuseOpcode.BATCH_FORGET, 0, 2, 0, 5L, 1L, 6L, 1L);
    kernel.send(FuseOpcode.INTERRUPT, 0, 100L);
    kernel.send(FuseOpcode.LOOKUP, 1, "none");

    assertThat(kernel.reply().error()).isEqualTo(-Errno.ENOENT.code());
  }

  @Test
  void sendsNegativeEntriesIfConfigured() {
    serve(
        new FuseOperationDispatcher(
            memory,
            new KernelCachePolicy(SECOND, SECOND, new KernelCacheTimeout(3, 0), true, true),
            () -> NOW,
            true));
    file("there", 0644);

    FakeFuseKernel.Reply absent = kernel.call(FuseOpcode.LOOKUP, 1, "none");
    FakeFuseKernel.Reply present = kernel.call(FuseOpcode.LOOKUP, 1, "there");

    assertThat(absent.error()).isZero();
    assertThat(FuseEntryReply.nodeId(absent.body(), 0)).isZero();
    assertThat(FuseEntryReply.nodeId(present.body(), 0)).isNotZero();
    assertThat(kernel.call(FuseOpcode.LOOKUP, 99, "none").error()).isEqualTo(-Errno.ESTALE.code());
  }

  @Test
  void refusesNamesThatAreTooLong() {
    assertThat(kernel.call(FuseOpcode.LOOKUP, 1, "n".repeat(256)).error())
        .isEqualTo(-Errno.ENAMETOOLONG.code());
    assertThat(kernel.call(FuseOpcode.LOOKUP, 1, "n".repeat(255)).error())
        .isEqualTo(-Errno.ENOENT.code());
  }

  @Test
  void takesTheCallerFromTheHeader() {
    FakeFuseKernel.Reply r = kernel.call(FuseOpcode.MKDIR, 1, 0755, 022, "d");

    Attributes a = FuseEntryReply.attributes(r.body(), 0);
    assertThat(a.uid()).isEqualTo(1000);
    assertThat(a.gid()).isEqualTo(2000);
    assertThat(a.mode()).isEqualTo(0040755);
  }

  private FakeFuseKernel.Reply setAttr(long inode, int valid, long size) {
    return kernel.call(
        FuseOpcode.SETATTR,
        inode,
        valid,
        0,
        0L,
        size,
        0L,
        11L,
        12L,
        13L,
        1,
        2,
        3,
        0100700,
        0,
        8,
        9,
        0);
  }

  @Test
  void setsTimesGivenAndNow() {
    long inode = file("f", 0644).inode();

    Attributes given =
        FuseAttrReply.attributes(
            setAttr(inode, FuseSetAttrRequest.ATIME | FuseSetAttrRequest.MTIME, 0).body(), 0);
    assertThat(given.atime()).isEqualTo(new FileTime(11, 1));
    assertThat(given.mtime()).isEqualTo(new FileTime(12, 2));

    Attributes now =
        FuseAttrReply.attributes(
            setAttr(inode, FuseSetAttrRequest.MTIME | FuseSetAttrRequest.MTIME_NOW, 0).body(), 0);
    assertThat(now.atime()).isEqualTo(new FileTime(11, 1));
    assertThat(now.mtime()).isEqualTo(FileTime.of(NOW));
  }

  @Test
  void truncatesAndChangesInOneRequest() {
    long inode = file("f", 0644).inode();

    Attributes a =
        FuseAttrReply.attributes(
            setAttr(
                    inode,
                    FuseSetAttrRequest.SIZE
                        | FuseSetAttrRequest.MODE
                        | FuseSetAttrRequest.UID
                        | FuseSetAttrRequest.GID,
                    99)
                .body(),
            0);

    assertThat(a.sizeBytes()).isEqualTo(99);
    assertThat(a.mode()).isEqualTo(0100700);
    assertThat(a.uid()).isEqualTo(8);
    assertThat(a.gid()).isEqualTo(9);
  }

  @Test
  void truncateSendsSecondRequestOnlyToClearSetuid() {
    long plain = file("plain", 0755).inode();
    long privileged = file("privileged", 06755).inode();

    setAttr(plain, FuseSetAttrRequest.SIZE | FuseSetAttrRequest.KILL_SUIDGID, 0);
    assertThat(calls.calls("setAttributes")).isZero();

    FakeFuseKernel.Reply r =
        setAttr(privileged, FuseSetAttrRequest.SIZE | FuseSetAttrRequest.KILL_SUIDGID, 0);
    assertThat(FuseAttrReply.attributes(r.body(), 0).mode()).isEqualTo(0100755);
  }

  /** The caller is in group 2000, and its supplementary groups are unknown. */
  @Test
  void nonMemberClearsSetgidWithoutGroupExecute() {
    for (int group : new int[] {6, 2000}) {
      int left = group == 2000 ? 0102644 : 0100644;
      long inode = file("cut " + group, 02644).inode();
      memory.setAttributes(inode, AttributeChange.NONE.withGid(group).withMode(02644));
      FakeFuseKernel.Reply truncated =
          setAttr(inode, FuseSetAttrRequest.SIZE | FuseSetAttrRequest.KILL_SUIDGID, 0);
      assertThat(FuseAttrReply.attributes(truncated.body(), 0).mode()).isEqualTo(left);

      memory.setAttributes(inode, AttributeChange.NONE.withMode(02644));
      kernel.call(FuseOpcode.GETATTR, inode, new byte[16]);
      long handle = memory.open(inode, false).toCompletableFuture().join().orThrow().handle();
      kernel.send(FuseOpcode.WRITE, inode, handle, 0L, 1, KILL_SUIDGID, 0L, 0, 0, new byte[1]);
      if (group == 6) {
        assertThat(kernel.reply().error()).isEqualTo(FuseInvalidateInodeNotification.CODE);
      }
      assertThat(kernel.reply().error()).isZero();
      FakeFuseKernel.Reply written = kernel.call(FuseOpcode.GETATTR, inode, new byte[16]);
      assertThat(FuseAttrReply.attributes(written.body(), 0).mode()).isEqualTo(left);
    }
  }

  /**
   * Records each change with its user. As in a real file system, the first step of a request
   * completes after the handler has returned.
   */
  private List<String> recordChanges() {
    List<String> changes = new CopyOnWriteArrayList<>();
    FileSystemInterceptor observed =
        new FileSystemInterceptor(
            memory,
            (method, a) -> {
              if (method.equals("setAttributes") || method.equals("truncate")) {
                changes.add(method + " by " + IdempotencyRecord.ofCall().uid().orElse(-1));
              }
              return switch (method) {
                case "truncate" -> delayed(memory.truncate((Long) a[0], (Long) a[1]));
                case "setXattr" -> delayed(AsyncResultCombinators.ok(Done.DONE));
                default -> Optional.empty();
              };
            });
    FuseOperationDispatcher dispatcher =
        new FuseOperationDispatcher(observed.fs(), CACHING, () -> now, true);
    serve(
        request -> {
          handlerReturned = new CompletableFuture<>();
          dispatcher.handle(request);
          handlerReturned.complete(null);
        });
    return changes;
  }

  private Optional<Object> delayed(CompletionStage<?> result) {
    return Optional.of(handlerReturned.thenCompose(none -> result));
  }

  @ParameterizedTest
  @ValueSource(ints = {0, O_APPEND})
  void writeClearsSetGidAsTheCaller(int flags) {
    List<String> changes = recordChanges();
    long inode = file("f", 02644).inode();
    kernel.call(FuseOpcode.GETATTR, inode, new byte[16]);
    long handle = memory.open(inode, false).toCompletableFuture().join().orThrow().handle();

    kernel.send(FuseOpcode.WRITE, inode, handle, 0L, 1, KILL_SUIDGID, 0L, flags, 0, new byte[1]);

    assertThat(kernel.reply().error()).isEqualTo(FuseInvalidateInodeNotification.CODE);
    assertThat(kernel.reply().error()).isZero();
    assertThat(changes).containsExactly("setAttributes by 1000");
  }

  @ParameterizedTest
  @ValueSource(ints = {FuseSetAttrRequest.KILL_SUIDGID, FuseSetAttrRequest.MODE})
  void truncateChangesTheModeAsTheCaller(int change) {
    List<String> changes = recordChanges();

    assertThat(setAttr(file("f", 04777).inode(), FuseSetAttrRequest.SIZE | change, 0).error())
        .isZero();

    assertThat(changes).containsExactly("truncate by 1000", "setAttributes by 1000");
  }

  @Test
  void createTruncatesAnExistingFileAsTheCaller() {
    List<String> changes = recordChanges();
    long inode = file("f", 04755).inode();
    memory.setAttributes(inode, AttributeChange.NONE.withUid(1000));
    memory.truncate(inode, 1);

    assertThat(kernel.call(FuseOpcode.CREATE, 1, 01 | 01000, 0644, 0, 1, "f").error()).isZero();

    assertThat(changes).containsExactly("truncate by 1000", "setAttributes by 1000");
  }

  @Test
  void settingAnAclClearsSetGidAsTheCaller() {
    List<String> changes = recordChanges();
    init(7, 45, FuseInitFlags.SETXATTR_EXT);
    long inode = file("f", 02755).inode();

    FakeFuseKernel.Reply r =
        kernel.call(FuseOpcode.SETXATTR, inode, 0, 0, 1, 0, "system.posix_acl_access");

    assertThat(r.error()).isZero();
    assertThat(changes).containsExactly("setAttributes by 1000");
  }

  @Test
  void truncatingOpenClearsSetuid() {
    List<String> changes = recordChanges();
    long privileged = file("privileged", 04755).inode();

    kernel.send(FuseOpcode.OPEN, privileged, 01 | 01000, 1);
    assertThat(kernel.reply().error()).isEqualTo(FuseInvalidateInodeNotification.CODE);
    assertThat(kernel.reply().error()).isZero();

    FakeFuseKernel.Reply r = kernel.call(FuseOpcode.GETATTR, privileged, new byte[16]);
    assertThat(FuseAttrReply.attributes(r.body(), 0).mode()).isEqualTo(0100755);
    assertThat(changes).containsExactly("truncate by 1000", "setAttributes by 1000");
  }

  @Test
  void releasesAnUndeliveredHandle() {
    long inode = file("f", 0644).inode();
    kernel.call(FuseOpcode.GETATTR, inode, new byte[16]);
    kernel.setSendResult(-Errno.ENOENT.code());

    kernel.call(FuseOpcode.OPEN, inode, 0, 0);
    kernel.call(FuseOpcode.GETATTR, inode, new byte[16]);

    assertThat(memory.openHandles()).isZero();
  }

  @Test
  void invalidatesStaleAttributesBeforeOpenReply() {
    long inode = file("f", 0644).inode();
    kernel.call(FuseOpcode.GETATTR, inode, new byte[16]);
    assertThat(kernel.call(FuseOpcode.OPEN, inode, 0, 0).unique()).isNotZero();

    memory.truncate(inode, 5).toCompletableFuture().join();

    FakeFuseKernel.Reply announcement = kernel.call(FuseOpcode.OPEN, inode, 0, 0);
    assertThat(announcement.unique()).isZero();
    assertThat(announcement.error()).isEqualTo(FuseInvalidateInodeNotification.CODE);
    assertThat(kernel.reply().unique()).isNotZero();
  }

  @Test
  void keepsPagesOnlyIfUnchangedSinceRelease() {
    long inode = file("f", 0644).inode();
    kernel.call(FuseOpcode.GETATTR, inode, new byte[16]);

    FakeFuseKernel.Reply first = kernel.call(FuseOpcode.OPEN, inode, 0, 0);
    FakeFuseKernel.Reply second = kernel.call(FuseOpcode.OPEN, inode, 0, 0);
    kernel.call(FuseOpcode.RELEASE, inode, FuseOpenReply.handle(first.body(), 0), new byte[16]);
    FakeFuseKernel.Reply third = kernel.call(FuseOpcode.OPEN, inode, 0, 0);
    kernel.send(FuseOpcode.FORGET, inode, 1L);
    FakeFuseKernel.Reply fourth = kernel.call(FuseOpcode.OPEN, inode, 0, 0);

    assertThat(FuseOpenReply.flags(first.body(), 0)).isEqualTo(FuseOpenReply.NO_FLUSH);
    assertThat(FuseOpenReply.flags(second.body(), 0)).isEqualTo(FuseOpenReply.NO_FLUSH);
    assertThat(FuseOpenReply.flags(third.body(), 0))
        .isEqualTo(FuseOpenReply.NO_FLUSH | FuseOpenReply.KEEP_CACHE);
    assertThat(FuseOpenReply.flags(fourth.body(), 0)).isEqualTo(FuseOpenReply.NO_FLUSH);
  }

  private record Listed(String name, long inode, long offset, long lookedUp) {}

  private List<Listed> list(int opcode, long offset, int capacity) {
    FakeFuseKernel.Reply r = kernel.call(opcode, 1, 0L, offset, capacity, 0, 0L, 0, 0);
    assertThat(r.error()).isZero();
    List<Listed> all = new ArrayList<>();
    MemorySegment m = r.body();
    assertThat(m.byteSize()).isLessThanOrEqualTo(capacity);
    long at = 0;
    while (at < m.byteSize()) {
      long node = -1;
      if (opcode == FuseOpcode.READDIRPLUS) {
        node = FuseEntryReply.nodeId(m, at);
        at += FuseEntryReply.BYTES;
      }
      byte[] name = FuseDirent.name(m, at);
      all.add(
          new Listed(
              new String(name, StandardCharsets.UTF_8),
              FuseDirent.inode(m, at),
              FuseDirent.offset(m, at),
              node));
      at += FuseDirent.bytes(name.length);
    }
    return all;
  }

  @Test
  void listsInPiecesOfAnySize() {
    for (int i = 0; i < 50; i++) {
      file("name-" + i, 0644);
    }
    for (int opcode : new int[] {FuseOpcode.READDIR, FuseOpcode.READDIRPLUS}) {
      for (int capacity : new int[] {200, 333, 4096, 1 << 20}) {
        List<String> names = new ArrayList<>();
        long offset = 0;
        List<Listed> piece = list(opcode, offset, capacity);
        while (!piece.isEmpty()) {
          piece.forEach(e -> names.add(e.name()));
          offset = piece.getLast().offset();
          piece = list(opcode, offset, capacity);
        }
        assertThat(names).hasSize(52).doesNotHaveDuplicates().startsWith(".", "..", "name-0");
      }
    }
  }

  @Test
  void theKernelCountsNoLookupOfDotAndDotDot() {
    long inode = file("f", 0644).inode();

    List<Listed> all = list(FuseOpcode.READDIRPLUS, 0, 4096);

    assertThat(all)
        .containsExactly(
            new Listed(".", 1, 1, 0), new Listed("..", 1, 2, 0), new Listed("f", inode, 16, inode));
    assertThat(list(FuseOpcode.READDIRPLUS, 1, 4096)).isEqualTo(all.subList(1, 3));
    assertThat(list(FuseOpcode.READDIRPLUS, 2, 4096)).isEqualTo(all.subList(2, 3));
    assertThat(list(FuseOpcode.READDIRPLUS, 16, 4096)).isEmpty();
  }

  @Test
  void systemNamespaceSupportsOnlyAcls() {
    assertThat(kernel.call(FuseOpcode.GETXATTR, 1, 0, 0, "system.posix_acl_other").error())
        .isEqualTo(-Errno.EOPNOTSUPP.code());
    assertThat(calls.calls("getXattr")).isZero();
    assertThat(kernel.call(FuseOpcode.GETXATTR, 1, 0, 0, "system.posix_acl_access").error())
        .isEqualTo(-Errno.ENODATA.code());
  }

  @Test
  void cachesMissingAclUntilInodeChanges() {
    now = Instant.now().plusSeconds(60);
    for (int i = 0; i < 3; i++) {
      kernel.call(FuseOpcode.GETATTR, 1, new byte[16]);
      assertThat(aclOfRoot().error()).isEqualTo(-Errno.ENODATA.code());
    }
    assertThat(calls.calls("getXattr")).isEqualTo(1);

    Name acl = Name.of("system.posix_acl_access");
    memory.setXattr(1, acl, new byte[4], XattrMode.SET).toCompletableFuture().join();
    kernel.call(FuseOpcode.GETATTR, 1, new byte[16]);

    assertThat(aclOfRoot().error()).isZero();
  }

  private FakeFuseKernel.Reply aclOfRoot() {
    return kernel.call(FuseOpcode.GETXATTR, 1, 0, 0, "system.posix_acl_access");
  }

  @Test
  void knowsForASecondThatANewFileHasNoCapabilities() {
    int exclusive = 0301; // O_CREAT | O_EXCL | O_WRONLY
    assertThat(kernel.call(FuseOpcode.CREATE, 1, exclusive, 0644, 0, 0, "f").error()).isZero();

    assertThat(capabilitiesOfNewFile().error()).isEqualTo(-Errno.ENODATA.code());
    assertThat(calls.calls("getXattr")).isZero();

    now = NOW.plusSeconds(1);
    assertThat(capabilitiesOfNewFile().error()).isEqualTo(-Errno.ENODATA.code());
    assertThat(calls.calls("getXattr")).isEqualTo(1);
  }

  @Test
  void aNewFileThatIsGivenCapabilitiesHasThem() {
    assertThat(kernel.call(FuseOpcode.CREATE, 1, 0301, 0644, 0, 0, "f").error()).isZero();

    assertThat(
            kernel
                .call(FuseOpcode.SETXATTR, 2, 3, 0, "security.capability", new byte[] {1, 2, 3})
                .error())
        .isZero();

    assertThat(capabilitiesOfNewFile().body().byteSize()).isEqualTo(3);
  }

  @Test
  void requiresANamespaceAndShowsTrustedNamesOnlyToRoot() {
    for (String name : new String[] {"plain", "other.k", "system.k"}) {
      assertThat(kernel.call(FuseOpcode.SETXATTR, 1, 0, 0, name).error())
          .isEqualTo(-Errno.EOPNOTSUPP.code());
    }
    assertThat(kernel.call(FuseOpcode.SETXATTR, 1, 0, 0, "user.").error())
        .isEqualTo(-Errno.EINVAL.code());
    for (String k : new String[] {"user.a", "trusted.b"}) {
      memory.setXattr(1, Name.of(k), new byte[1], XattrMode.SET).toCompletableFuture().join();
    }

    assertThat(kernel.call(FuseOpcode.LISTXATTR, 1, 99, 0).body().byteSize()).isEqualTo(7);
  }

  @Test
  void createDoesNotOpenAnotherUsersNewFile() {
    Attributes other = file("f", 0600);
    memory.truncate(other.inode(), 9).toCompletableFuture().join();

    int error = kernel.call(FuseOpcode.CREATE, 1, 01101, 0644, 0, 0, "f").error();

    assertThat(error).isEqualTo(-Errno.ESTALE.code());
    assertThat(memory.openHandles()).isZero();
    assertThat(memory.getAttributes(other.inode()).toCompletableFuture().join().orThrow())
        .extracting(Attributes::sizeBytes)
        .isEqualTo(9L);
  }

  private FakeFuseKernel.Reply capabilitiesOfNewFile() {
    return kernel.call(FuseOpcode.GETXATTR, 2, 20, 0, "security.capability");
  }

  @Test
  void setsXattrsInBothLayouts() {
    assertThat(kernel.call(FuseOpcode.SETXATTR, 1, 2, 0, "user.k", new byte[] {1, 2}).error())
        .isZero();
    init(7, 45, FuseInitFlags.SETXATTR_EXT);
    assertThat(kernel.call(FuseOpcode.SETXATTR, 1, 1, 2, 0, 0, "user.k", new byte[] {3}).error())
        .isZero();

    assertThat(kernel.call(FuseOpcode.GETXATTR, 1, 1, 0, "user.k").body().byteSize()).isEqualTo(1);
    assertThat(kernel.call(FuseOpcode.GETXATTR, 1, 0, 0, "user.k").body().byteSize()).isEqualTo(8);
    assertThat(kernel.call(FuseOpcode.SETXATTR, 1, 1000, 0, 0, 0, "user.k", new byte[1]).error())
        .isEqualTo(-Errno.EINVAL.code());
    assertThat(kernel.call(FuseOpcode.SETXATTR, 1, 1, 4, 0, 0, "user.k", new byte[1]).error())
        .isEqualTo(-Errno.EINVAL.code());
  }

  @Test
  void listsXattrsOrTheirSize() {
    for (String k : new String[] {"user.a", "user.bc"}) {
      memory.setXattr(1, Name.of(k), new byte[1], XattrMode.SET).toCompletableFuture().join();
    }

    assertThat(
            kernel
                .call(FuseOpcode.LISTXATTR, 1, 0, 0)
                .body()
                .get(ValueLayout.JAVA_INT_UNALIGNED, 0))
        .isEqualTo(15);
    assertThat(kernel.call(FuseOpcode.LISTXATTR, 1, 14, 0).error()).isEqualTo(-Errno.ERANGE.code());
    assertThat(kernel.call(FuseOpcode.LISTXATTR, 1, 15, 0).body().byteSize()).isEqualTo(15);
  }

  @Test
  void answersFromTheThreadThatCompletes() {
    CompletableFuture<Result<Attributes>> later = new CompletableFuture<>();
    serve(
        new FuseOperationDispatcher(
            new FileSystemInterceptor(
                    memory,
                    (m, a) -> m.equals("getAttributes") ? Optional.of(later) : Optional.empty())
                .fs(),
            CACHING,
            () -> NOW,
            true));
    kernel.send(FuseOpcode.GETATTR, 1, new byte[16]);
    assertThat(kernel.call(FuseOpcode.LOOKUP, 1, "none").error()).isEqualTo(-Errno.ENOENT.code());

    later.complete(Result.failed(Errno.EDQUOT));

    assertThat(kernel.reply().error()).isEqualTo(-Errno.EDQUOT.code());
  }

  @Test
  void mapsUnexpectedFailuresToEio() {
    serve(
        new FuseOperationDispatcher(
            new FileSystemInterceptor(
                    memory,
                    (m, a) ->
                        switch (m) {
                          case "getAttributes" -> throw new StackOverflowError("planted");
                          case "lookup" ->
                              Optional.of(
                                  CompletableFuture.failedFuture(
                                      new IllegalStateException("planted")));
                          case "read" ->
                              Optional.of(CompletableFuture.completedFuture(Result.ok(1 << 30)));
                          default -> Optional.empty();
                        })
                .fs(),
            CACHING,
            () -> NOW,
            true));

    assertThat(kernel.call(FuseOpcode.GETATTR, 1, new byte[16]).error())
        .isEqualTo(-Errno.EIO.code());
    assertThat(kernel.call(FuseOpcode.LOOKUP, 1, "x").error()).isEqualTo(-Errno.EIO.code());
    assertThat(kernel.call(FuseOpcode.READ, 1, 0L, 0L, 4096, 0, 0L, 0, 0).error())
        .isEqualTo(-Errno.EIO.code());
    assertThat(kernel.call(FuseOpcode.WRITE, 1, 0L, 0L, 4096, 0, 0L, 0, 0, new byte[9]).error())
        .isEqualTo(-Errno.EINVAL.code());
  }
}
