package io.troupe.mrc.namespace;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.fs.Caller;
import io.troupe.actors.fs.Name;
import io.troupe.actors.transaction.TransactionId;
import io.troupe.actors.transaction.TransactionParticipantOperation;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests that nothing can be created in a volume once it has been found empty for removal. */
class EmptyVolumeRemovalTest {
  private static final Name NAME = Name.of("a");

  private final NamespaceFixture volume = new NamespaceFixture();

  @Test
  void nonEmptyVolumeStaysUsable() {
    volume.file("a");

    volume.assertRefused(Errno.ENOTEMPTY, n -> n.lifecycle().retire());
    volume.file("b");
  }

  @Test
  void retiredVolumeRefusesCreates() {
    volume.commit(n -> n.lifecycle().retire());

    volume.assertRefused(
        Errno.ENOENT,
        n -> n.creates().createFile(NamespaceFixture.ROOT, NAME, 0644, Caller.ROOT, true));
    volume.assertRefused(
        Errno.ENOENT,
        n -> n.creates().makeDirectory(NamespaceFixture.ROOT, NAME, 0755, Caller.ROOT));
    volume.commit(n -> n.lifecycle().retire());
  }

  @Test
  void waitsForOpenTransaction() {
    TransactionId id = new TransactionId(1, 1, 1);
    TransactionParticipantOperation entry =
        new TransactionParticipantOperation.Entry(
            NamespaceFixture.ROOT, NAME, 0, (1L << 48) | 1, 0);
    volume.commit(n -> n.transactions().prepare(id, List.of(entry), 5));

    volume.assertRefused(Errno.EBUSY, n -> n.lifecycle().retire());
    volume.commit(n -> n.transactions().conclude(id, 5, true));

    volume.assertRefused(Errno.ENOTEMPTY, n -> n.lifecycle().retire());
  }
}
