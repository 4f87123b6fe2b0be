package io.troupe.node.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class PeersTest {
  @TempDir Path dir;

  @Test
  void remembersWhoWasThere() throws IOException {
    new Peers(dir).note(List.of("10.0.0.2:2551", "10.0.0.3:2551"), true);
    new Peers(dir).note(List.of(), false); // this node leaves or is evicted

    assertThat(new Peers(dir).read()).containsExactly("10.0.0.2:2551", "10.0.0.3:2551");
    assertThat(new Peers(dir).former()).isEmpty();
  }

  @Test
  void knowsWhoWasGoneBeforeItEnded() throws IOException {
    new Peers(dir).note(List.of("10.0.0.2:2551"), true);
    new Peers(dir).note(List.of(), true);
    new Peers(dir).note(List.of(), true);

    assertThat(new Peers(dir).read()).containsExactly("10.0.0.2:2551");
    assertThat(new Peers(dir).former()).containsExactly("10.0.0.2:2551");

    new Peers(dir).note(List.of("10.0.0.2:2551"), true);
    assertThat(new Peers(dir).former()).isEmpty();
  }

  /** Otherwise a copy of a single node's data directory could start next to the original. */
  @Test
  void looksWhereTheNodeItselfRanLast() throws IOException {
    Peers first = new Peers(dir);
    assertThat(first.places()).isEmpty();
    first.noteOwn("10.0.0.1:2551");
    first.learned(new UUID(1, 2));

    Peers next = new Peers(dir);

    assertThat(next.read()).isEmpty();
    assertThat(next.places()).containsExactly("10.0.0.1:2551");
    assertThat(next.former()).containsExactly("10.0.0.1:2551"); // not waited for
  }

  @Test
  void forgetsItsOldAddressWithItsCluster() throws IOException {
    Peers first = new Peers(dir);
    first.noteOwn("10.0.0.1:2551");
    first.learned(new UUID(1, 2));

    Files.delete(dir.resolve(Peers.CLUSTER)); // as when moving to another cluster

    assertThat(new Peers(dir).places()).isEmpty();
  }
}
