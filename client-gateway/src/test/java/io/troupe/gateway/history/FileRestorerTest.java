package io.troupe.gateway.history;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.troupe.actors.ask.AsyncResultCombinators;
import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.FsException;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.Name;
import io.troupe.actors.id.FileId;
import io.troupe.actors.volume.SnapshotInode;
import io.troupe.gateway.fs.InodeFileSystem;
import io.troupe.gateway.fs.OpenedFile;
import java.lang.reflect.Proxy;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** Plans restores in a dry run. */
final class FileRestorerTest {
  private static final EntryLocation NAME = new EntryLocation(FileId.ROOT_INODE, Name.of("file"));
  private static final long INODE = FileId.ROOT_INODE + 1;
  private final InMemorySnapshot snapshot = new InMemorySnapshot().create("/file", "old");

  private Result<Done> mayOpen = Result.ok(Done.DONE);

  /** The live volume has no extended attributes, and its data is damaged. */
  private Optional<RestoreAction.Kind> plan(InMemorySnapshot live, SnapshotRestore.Option... more) {
    InodeFileSystem fs =
        (InodeFileSystem)
            Proxy.newProxyInstance(
                getClass().getClassLoader(),
                new Class<?>[] {InodeFileSystem.class},
                (_, method, arguments) ->
                    switch (method.getName()) {
                      case "listXattrs" -> CompletableFuture.completedFuture(Result.ok(List.of()));
                      case "getAttributes" -> attributesOf(live, Optional.of((Long) arguments[0]));
                      case "lookup" ->
                          attributesOf(
                              live,
                              new SnapshotDirectoryCursor(live)
                                  .lookup((Long) arguments[0], (Name) arguments[1]));
                      case "mayOpen" -> CompletableFuture.completedFuture(mayOpen);
                      case "open" ->
                          AsyncResultCombinators.ok(
                              new OpenedFile(1, live.inode(INODE).orElseThrow().attributes()));
                      case "read" -> AsyncResultCombinators.failed(Errno.EIO);
                      case "release" -> AsyncResultCombinators.done();
                      default -> throw new AssertionError("unexpected call of " + method.getName());
                    });
    return new FileRestorer(
            fs,
            snapshot,
            new HardLinkNames(fs, snapshot),
            EnumSet.of(SnapshotRestore.Option.DRY_RUN, more))
        .restore(
            snapshot.inode(INODE).orElseThrow(),
            NAME,
            live.inode(INODE).map(SnapshotInode::attributes));
  }

  private static CompletableFuture<Result<Attributes>> attributesOf(
      InMemorySnapshot live, Optional<Long> inode) {
    return CompletableFuture.completedFuture(
        inode
            .flatMap(live::inode)
            .map(found -> Result.ok(found.attributes()))
            .orElse(Result.failed(Errno.ENOENT)));
  }

  @Test
  void aHardLinkThatHasReplacedAnOldOneKeepsItsContent() {
    snapshot.link("/file", "/monday");

    assertThat(
            plan(
                snapshot
                    .next()
                    .write("/file", "edited")
                    .remove("/monday")
                    .link("/file", "/friday")))
        .contains(RestoreAction.Kind.REPLACE);
  }

  @Test
  void aNewerHardLinkKeepsItsContent() {
    assertThat(plan(snapshot.next().write("/file", "edited").link("/file", "/saved")))
        .contains(RestoreAction.Kind.REPLACE);
  }

  @Test
  void overwritesAFileWhoseHardLinksAreInTheSnapshot() {
    snapshot.link("/file", "/twin");

    assertThat(plan(snapshot.next().write("/file", "edited")))
        .contains(RestoreAction.Kind.OVERWRITE);
  }

  @Test
  void replacesADamagedFileWithUnchangedTimesOnlyOnRequest() {
    assertThat(plan(snapshot)).isEmpty();
    assertThat(plan(snapshot, SnapshotRestore.Option.COMPARE_CONTENT))
        .contains(RestoreAction.Kind.REPLACE);
  }

  @Test
  void anInputOutputErrorCostsOnlyItsFile() {
    mayOpen = Result.failed(Errno.EIO);
    assertThat(plan(snapshot, SnapshotRestore.Option.COMPARE_CONTENT))
        .contains(RestoreAction.Kind.FAIL);

    mayOpen = Result.failed(Errno.ETIMEDOUT);
    assertThatThrownBy(() -> plan(snapshot, SnapshotRestore.Option.COMPARE_CONTENT))
        .isInstanceOf(FsException.class);
  }
}
