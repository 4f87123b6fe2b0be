package io.troupe.sharding.directory;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.troupe.lsm.Durability;
import io.troupe.lsm.Index;
import io.troupe.lsm.Store;
import io.troupe.lsm.WriteBatch;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

/** Persists the DIR's member list in this node's store. Thread-safe. */
final class DirServiceMemberListStore {
  private static final byte[] KEY = "members".getBytes(UTF_8);

  private final Store store;
  private final Index index;
  private volatile Optional<DirServiceMemberList> known;

  /** Loads the list. May block on the disk. */
  DirServiceMemberListStore(Store store) {
    this.store = store;
    this.index = store.index("directory");
    this.known = store.get(index, KEY).map(DirServiceMemberList::decode);
  }

  /** The list that was last read or written. */
  Optional<DirServiceMemberList> known() {
    return known;
  }

  /** Uses the given list if none is known, without persisting it. */
  void assume(DirServiceMemberList members) {
    known = known.or(() -> Optional.of(members));
  }

  /**
   * Writes the list durably, even on a nearly full disk, since the node cannot participate without
   * it.
   */
  CompletionStage<DirServiceMemberList> write(DirServiceMemberList members) {
    return store
        .commit(new WriteBatch().put(index, KEY, members.encode()).reclaiming(), Durability.SYNC)
        .thenApply(
            sequence -> {
              known = Optional.of(members);
              return members;
            });
  }
}
