package io.troupe.mrc.volume;

import io.troupe.actors.delegation.Claimed;
import io.troupe.actors.delegation.Deferred;
import io.troupe.actors.delegation.Reserved;
import io.troupe.actors.delegation.Taken;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.FileTime;
import io.troupe.actors.volume.Attempt;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.mrc.delegation.Author;
import io.troupe.mrc.delegation.Grants;
import io.troupe.mrc.namespace.BacklogOwner;
import io.troupe.mrc.namespace.Namespace;
import io.troupe.mrc.namespace.NamespaceChange;
import io.troupe.mrc.placement.DirectoryPlacement;
import java.time.Clock;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * The MRC's side of metadata write-back: grants exclusive delegations, reserves inode numbers, and
 * replays flushed backlogs.
 */
final class HandOvers {
  /** The OSDs are chosen with the reservation, so the choice ages until the last number is used. */
  private static final int RESERVED = 128;

  private final Namespace namespace;
  private final DirectoryPlacement directories;
  private final Delegating delegating;
  private final Grants grants;
  private final Opens opens;
  private final TouchedFiles touched;
  private final Consumer<QueuedChange<?>> changes;
  private final Supplier<Room> room;
  private final Clock clock;
  private final Quotas quotas;

  HandOvers(
      Namespace namespace,
      DirectoryPlacement directories,
      Delegating delegating,
      Opens opens,
      TouchedFiles touched,
      Consumer<QueuedChange<?>> changes,
      Supplier<Room> room,
      Quotas quotas,
      Clock clock) {
    this.quotas = quotas;
    this.namespace = namespace;
    this.directories = directories;
    this.delegating = delegating;
    this.grants = delegating.grants();
    this.opens = opens;
    this.touched = touched;
    this.changes = changes;
    this.room = room;
    this.clock = clock;
  }

  private boolean areWelcome() {
    return room.get() == Room.THERE && opens.hasRoom();
  }

  void claim(VolumeCommand.Claim c) {
    List<Long> possible =
        c.inodes().stream()
            .limit(areWelcome() ? VolumeCommand.MAX_CLAIMED : 0)
            .filter(inode -> namespace.isForeseeable(inode, directories))
            .toList();
    List<Attributes> given =
        grants.claim(c.holder(), c.number(), possible).stream()
            .map(inode -> namespace.attributes(inode).orThrow())
            .toList();
    c.replyTo().tell(Result.ok(new Claimed(given, FileTime.of(clock.instant()))));
    delegating.saveClaims(); // the holder does not wait for this commit
  }

  void reserve(VolumeCommand.Reserve c) {
    if (quotas.areOn() && !c.usesAllowances()) {
      c.refuse(Errno.EOPNOTSUPP, "the volume has quotas, which this client does not support");
      return;
    }
    QueuedChange<Reserved> change = QueuedChange.growing(n -> reserve(c, n), c.replyTo()::tell);
    // If a power failure lost the record, the key's new files would be refused.
    changes.accept(c.grant().isEmpty() ? change : change.synced());
  }

  private Result<Reserved> reserve(VolumeCommand.Reserve c, NamespaceChange n) {
    if (!areWelcome()) {
      return Result.failed(Errno.ENOSPC, "the MRC has too many open files or a full disk");
    }
    return c.grant().isEmpty() ? n.reserve(RESERVED) : n.reserve(RESERVED, c.grant(), c.previous());
  }

  /**
   * Returns the change that replays a flushed batch.
   *
   * @param auditedClient the client's name, if the volume has an audit log
   */
  QueuedChange<Taken> take(
      VolumeCommand.HandOver c, Optional<Attempt> attempt, Optional<String> auditedClient) {
    Set<Long> made = new HashSet<>();
    Set<Long> vouched = new HashSet<>();
    grants.claims().heardFrom(c.holder());
    return QueuedChange.<Taken>reclaimingAndOpening(
            n -> {
              made.clear(); // the batch may be rebuilt
              opens.areAboutToBe(c.opens());
              Result<Taken> taken = n.take(c, new Sender(c.holder(), made, vouched), auditedClient);
              vouched.removeIf(inode -> !n.vouchers().exist(inode));
              return taken;
            },
            (result, recalled) -> {
              if (result instanceof Result.Ok<Taken>) {
                opens.handedOver(c, attempt.map(Attempt::operation), made);
                vouched.forEach(quotas::vouched);
              }
              c.replyTo()
                  .tell(
                      result instanceof Result.Failed<Taken> f && f.errno() != Errno.ESTALE
                          ? Result.failed(
                              Errno.EAGAIN, f.detail()) // the holder can only resend the changes
                          : result.map(
                              t ->
                                  new Taken(
                                      t.upTo(), t.conflicts(), areWelcome(), t.refusedFrom())));
            })
        .by(new Author(c.holder(), Author.Waits.FOR_NONE))
        .leaving(taken -> List.copyOf(made));
  }

  /** The holder of one batch. Collects the inodes that the batch creates or issues vouchers for. */
  private final class Sender implements BacklogOwner {
    private final long holder;
    private final Set<Long> made;
    private final Set<Long> vouched;

    Sender(long holder, Set<Long> made, Set<Long> vouched) {
      this.holder = holder;
      this.made = made;
      this.vouched = vouched;
    }

    @Override
    public boolean isEvicted() {
      return grants.claims().refuses(holder);
    }

    @Override
    public boolean hasClaim(long inode) {
      return grants.claims().has(holder, inode) || grants.isAlone(holder, inode);
    }

    @Override
    public void evict() {
      grants.claims().evict(holder);
      delegating.tickLater();
    }

    @Override
    public void applied(Deferred change) {
      if (change instanceof Deferred.Make c) {
        made.add(c.inode());
        grants.claims().created(holder, c.inode());
      } else if (change instanceof Deferred.Vouch c) {
        vouched.add(c.writer().inode());
      } else if (change instanceof Deferred.SetAttributes c && c.change().mtime().isPresent()) {
        touched.add(c.inode(), c.at());
      }
    }
  }
}
