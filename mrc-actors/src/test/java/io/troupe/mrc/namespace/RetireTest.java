package io.troupe.mrc.namespace;

import io.troupe.actors.across.Share;
import io.troupe.actors.across.TransactionId;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.fs.Caller;
import io.troupe.actors.fs.Name;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests that nothing can be created in a volume once it has been found empty for removal. */
class RetireTest {
  private static final Name NAME = Name.of("a");

  private final SmallVolume volume = new SmallVolume();

  @Test
  void oneWithANameStays() {
    volume.file("a");

    volume.refused(Errno.ENOTEMPTY, NamespaceChange::retire);
    volume.file("b");
  }

  @Test
  void anEmptyOneTakesNoMoreNames() {
    volume.done(NamespaceChange::retire);

    volume.refused(
        Errno.ENOENT, n -> n.createFile(SmallVolume.ROOT, NAME, 0644, Caller.ROOT, true));
    volume.refused(Errno.ENOENT, n -> n.makeDirectory(SmallVolume.ROOT, NAME, 0755, Caller.ROOT));
    volume.done(NamespaceChange::retire);
  }

  @Test
  void aTransactionThatIsOpenEndsFirst() {
    TransactionId id = new TransactionId(1, 1, 1);
    Share entry = new Share.Entry(SmallVolume.ROOT, NAME, 0, (1L << 48) | 1, 0);
    volume.done(n -> n.prepare(id, List.of(entry), 5));

    volume.refused(Errno.EBUSY, NamespaceChange::retire);
    volume.done(n -> n.conclude(id, 5, true));

    volume.refused(Errno.ENOTEMPTY, NamespaceChange::retire);
  }
}
