package io.troupe.mrc.namespace;

import static io.troupe.mrc.namespace.NamespaceFixture.ROOT;
import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.Caller;
import io.troupe.actors.fs.ExpectedInode;
import io.troupe.actors.fs.Name;
import io.troupe.actors.transaction.PrepareVote;
import io.troupe.actors.transaction.TransactionId;
import io.troupe.actors.transaction.TransactionParticipantOperation;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.actors.volume.XattrMode;
import io.troupe.mrc.volume.SimActorRefs;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import org.junit.jupiter.api.Test;

/** Tests the changes that expect a certain inode. */
class ExpectedInodeTest {
  private static final Name NAME = Name.of("old");

  private final NamespaceFixture volume = new NamespaceFixture();
  private final long old = volume.file("old");
  private final long unnamed =
      volume
          .commit(n -> n.creates().createFile(ROOT, Name.NONE, 0644, Caller.ROOT, true))
          .file()
          .attributes()
          .inode();

  private Function<NamespaceWriter, Result<Attributes>> link(
      long inode, Name name, ExpectedInode expected) {
    return n -> n.creates().linkReplacing(inode, ROOT, name, expected, n.unlinks());
  }

  private Attributes at(Name name) {
    return volume.namespace().lookup(ROOT, name).orThrow();
  }

  @Test
  void namesTheNewFileAndOrphansTheOldOne() {
    volume.commit(link(unnamed, NAME, ExpectedInode.of(at(NAME))));

    assertThat(at(NAME).inode()).isEqualTo(unnamed);
    assertThat(at(NAME).nlink()).isOne();
    assertThat(volume.namespace().orphans(0, 10)).containsExactly(old);
  }

  @Test
  void refusesAFileThatWasWrittenOrReplacedOrRemoved() {
    ExpectedInode beforeWrite = ExpectedInode.of(at(NAME));
    volume.grow(old, 5);
    volume.assertRefused(Errno.EEXIST, link(unnamed, NAME, beforeWrite)::apply);

    ExpectedInode beforeRemoval = ExpectedInode.of(at(NAME));
    volume.commit(n -> n.unlinks().unlink(ROOT, NAME));
    volume.assertRefused(Errno.ENOENT, link(unnamed, NAME, beforeRemoval)::apply);

    volume.file("old");
    volume.assertRefused(Errno.EEXIST, link(unnamed, NAME, beforeRemoval)::apply);
  }

  @Test
  void anUnconditionalLinkTakesAFreeNameButReplacesOnlyRegularFiles() {
    volume.directory("d");
    volume.commit(n -> n.creates().makeSymlink(ROOT, Name.of("s"), NAME.bytes(), Caller.ROOT));
    volume.assertRefused(Errno.EEXIST, link(unnamed, Name.of("d"), ExpectedInode.ANY)::apply);
    volume.assertRefused(Errno.EEXIST, link(unnamed, Name.of("s"), ExpectedInode.ANY)::apply);

    volume.commit(link(unnamed, Name.of("free"), ExpectedInode.ANY));

    assertThat(at(Name.of("free")).inode()).isEqualTo(unnamed);
  }

  @Test
  void aDirectoryIsRemovedOnlyIfItIsUnchanged() {
    long directory = volume.directory("d");
    Name name = Name.of("d");
    ExpectedInode before = ExpectedInode.of(at(name));
    volume.commit(
        n -> n.xattrs().setXattr(directory, Name.of("user.a"), new byte[0], XattrMode.SET));

    volume.assertRefused(Errno.EEXIST, n -> n.unlinks().removeDirectory(ROOT, name, before));
    volume.assertRefused(
        Errno.EEXIST,
        prepare(new TransactionParticipantOperation.RemoveDirectory(directory, Optional.of(before)))
            ::apply);

    volume.commit(
        prepare(
            new TransactionParticipantOperation.RemoveDirectory(
                directory, Optional.of(ExpectedInode.of(at(name))))));
    VolumeCommand.Change late =
        new VolumeCommand.SetXattr(
            directory, Name.of("user.b"), new byte[0], XattrMode.SET, SimActorRefs.to(_ -> {}));
    volume.assertRefused(Errno.EBUSY, n -> n.apply(late, Optional.empty()));
  }

  @Test
  void anotherPartitionRefusesToUnlinkAFileThatWasWritten() {
    Optional<ExpectedInode> before = Optional.of(ExpectedInode.of(at(NAME)));
    volume.grow(old, 5);

    volume.assertRefused(
        Errno.EEXIST,
        prepare(new TransactionParticipantOperation.Unlink(old, ROOT, List.of(), before))::apply);
  }

  private static Function<NamespaceWriter, Result<PrepareVote>> prepare(
      TransactionParticipantOperation operation) {
    return n -> n.transactions().prepare(new TransactionId(1, 1, 1), List.of(operation), 1);
  }

  @Test
  void aFileThatReplacesItselfKeepsItsLinkCount() {
    volume.commit(link(old, NAME, ExpectedInode.ANY));

    assertThat(at(NAME).nlink()).isOne();
  }
}
