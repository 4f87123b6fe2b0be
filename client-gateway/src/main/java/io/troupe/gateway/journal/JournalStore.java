package io.troupe.gateway.journal;

import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/** Stores the write journals of one volume's mounts on this machine. */
public interface JournalStore {
  /** Creates the journal file of a mount; empty if that fails. */
  Optional<JournalFile> create(long holder);

  /**
   * The journal files of processes that have ended.
   *
   * @param deadHolder a mount that is known to be dead, though its process may still hold locks
   */
  List<JournalFile> abandoned(OptionalLong deadHolder);
}
