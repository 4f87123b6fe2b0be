package io.troupe.gateway.content;

import io.troupe.actors.id.FileId;
import io.troupe.actors.volume.FileDescription;
import io.troupe.gateway.succession.Succession;
import java.time.Instant;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/** A file that this client has open, by however many handles. Thread-safe. */
public final class OpenInode {
  private final FileId file;
  private final KnownContent content;
  private final FlushCore flushes;
  private final Appender appender = new Appender();
  private final HeldVoucher voucher;
  private final LastLook lastLook = new LastLook();

  /** Of where the content is, which attributes do not tell. */
  private final LastLook lastSearch = new LastLook();

  private int handles;

  /** When the last handle went. */
  private @Nullable Instant releasedAt;

  OpenInode(
      FileId file,
      FileDescription d,
      Leftovers leftovers,
      BooleanSupplier syncsLater,
      LongSupplier aloneSince,
      Rules rules) {
    this.file = file;
    this.voucher = new HeldVoucher(file.inode());
    this.content = new KnownContent(d, rules);
    this.flushes = new FlushCore(file, content, leftovers, syncsLater, aloneSince, rules);
  }

  public FileId file() {
    return file;
  }

  public KnownContent content() {
    return content;
  }

  FlushCore flushes() {
    return flushes;
  }

  HeldVoucher voucher() {
    return voucher;
  }

  Appender appender() {
    return appender;
  }

  LastLook lastLook() {
    return lastLook;
  }

  LastLook lastSearch() {
    return lastSearch;
  }

  public synchronized void handleAdded() {
    handles++;
    releasedAt = null;
  }

  public synchronized void handleGone(Instant now) {
    if (--handles == 0) {
      releasedAt = now;
    }
  }

  /** When the last handle went; empty while there is one. */
  public synchronized Optional<Instant> releasedAt() {
    return Optional.ofNullable(releasedAt);
  }

  /** Whether there are writes that a sync has still to cover. */
  public boolean keepsWrites() {
    return !content.kept().isEmpty();
  }

  /** Whether a sync is to cover them though nobody asks for it; to be asked now and then. */
  public boolean isSyncDue(Instant now) {
    return content.kept().isDue(now);
  }

  /** See {@link KeptWrites#makeRoom}. */
  public void makeRoom(Instant now, KeptMemory memory) {
    content.kept().makeRoom(now, memory.isHalfFull(), memory.patience());
  }

  /** Nobody has it open any more, nor flushes it. */
  public void forget() {
    content.kept().close();
  }

  /** What the MRC may not know. */
  public Optional<Succession.Written> unreported() {
    return content
        .unreported()
        .map(r -> new Succession.Written(r.truncateEpoch(), r.sizeBytes(), r.mtime()));
  }

  /** How often OSDs have lost writes to it. */
  public int losses() {
    return content.losses();
  }

  public boolean isFlushing() {
    return !flushes.isIdle();
  }

  /** Nothing is left to be flushed or reported. */
  public boolean isClean() {
    return flushes.isClean();
  }
}
