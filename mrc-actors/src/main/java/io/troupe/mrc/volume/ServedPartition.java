package io.troupe.mrc.volume;

import io.troupe.actors.access.Protection;
import io.troupe.actors.delegation.Taken;
import io.troupe.actors.directory.Protocol;
import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.file.Noted;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.volume.Attempt;
import io.troupe.actors.volume.FileDescription;
import io.troupe.actors.volume.Incarnation;
import io.troupe.actors.volume.OperationId;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.actors.volume.VolumeFeature;
import io.troupe.actors.volume.VolumePolicy;
import io.troupe.lsm.StoreException;
import io.troupe.mrc.delegation.Author;
import io.troupe.mrc.delegation.Grants;
import io.troupe.mrc.delegation.Rule;
import io.troupe.mrc.namespace.Namespace;
import io.troupe.mrc.namespace.Records;
import io.troupe.mrc.namespace.Replay;
import io.troupe.mrc.placement.DirectoryPlacement;
import io.troupe.mrc.placement.FilePlacement;
import java.time.Clock;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.LongPredicate;

/**
 * Serves one partition on its master: the logic of {@link VolumeEntity}, without the actor. Reads
 * are answered immediately from the committed records, and changes go to the {@link Batches}.
 * {@link Opens} tracks open files, and {@link Neighbours} deals with other partitions.
 *
 * <p>Single-threaded, with no I/O and an injected clock.
 */
final class ServedPartition {
  private final PartitionId partition;
  private final Namespace namespace;
  private final Clock clock;
  private final Incarnation incarnation;
  private final Tenure tenure;
  private final Opens opens;
  private final ChangeRules changes;
  private final Batches batches;
  private final Neighbours neighbours;
  private final Delegating delegating;
  private final SizeRecovery sizes;
  private final HandOvers handOvers;
  private final Watchers watchers;
  private final Damage damage;
  private final Oversight oversight = new Oversight(this::change, this::isUnderWay);
  private final Lending lending;
  private final Quotas quotas;
  private final ParentBackfill parents;
  private int clusterProtocol;

  /**
   * Creates a server whose requests wait for recovery.
   *
   * @param placing chooses the OSDs of a new file
   * @param directories chooses the partition of a new directory
   * @param disk persists the batches
   */
  ServedPartition(
      PartitionId partition,
      VolumeSettings settings,
      Records records,
      FilePlacement placing,
      DirectoryPlacement directories,
      Tenure tenure,
      Clock clock,
      Incarnation incarnation,
      Surroundings around,
      Batches.Port disk) {
    this(
        partition,
        settings,
        records,
        placing,
        directories,
        tenure,
        clock,
        incarnation,
        around,
        disk,
        EnumSet.allOf(Rule.class));
  }

  ServedPartition(
      PartitionId partition,
      VolumeSettings settings,
      Records records,
      FilePlacement placing,
      DirectoryPlacement directories,
      Tenure tenure,
      Clock clock,
      Incarnation incarnation,
      Surroundings around,
      Batches.Port disk,
      Set<Rule> rules) {
    this.partition = partition;
    this.clock = clock;
    this.namespace = new Namespace(partition, records);
    this.incarnation = incarnation;
    this.tenure = tenure;
    this.damage = new Damage(partition);
    Attempts attempts = new Attempts();
    this.opens =
        new Opens(
            partition,
            settings,
            namespace,
            attempts,
            incarnation,
            around,
            clock,
            this::change,
            this::answer);
    this.neighbours =
        new Neighbours(
            partition,
            settings.maxPending(),
            namespace,
            directories,
            around,
            this::change,
            this::answer,
            () -> disk.room() != Room.NONE,
            oversight,
            clock);
    TouchedFiles touched = new TouchedFiles();
    this.delegating =
        new Delegating(
            partition,
            namespace,
            around,
            this::change,
            () -> batches().underWay(),
            touched,
            this::unasked,
            incarnation,
            settings.claimTimeout(),
            rules);
    this.sizes = delegating.sizes();
    this.changes = new ChangeRules(opens, neighbours, touched, sizes);
    this.lending =
        new Lending(
            partition,
            directories.partitions(),
            namespace.quotas(),
            new RecentOrphans(namespace, clock),
            around,
            this::change);
    // The size of a closed file may still be in the backlog of the mount that holds it.
    LongPredicate mayGrow =
        inode -> opens.mayBeInUse(inode, Optional.empty()) || grants().isHeldAlone(inode);
    this.quotas = new Quotas(partition, namespace.quotas(), lending, mayGrow, around, this::change);
    this.handOvers =
        new HandOvers(
            namespace,
            directories,
            delegating,
            opens,
            touched,
            this::change,
            disk::room,
            quotas,
            clock);

    this.parents =
        new ParentBackfill(partition, directories.partitions(), namespace, around, this::change);
    this.watchers = new Watchers(around, this::change);
    this.batches =
        new Batches(
            partition,
            settings,
            records,
            placing,
            directories,
            tenure,
            clock,
            attempts,
            opens,
            delegating.grants(),
            lending,
            watchers::wake,
            disk);
    batches.whenCertain(() -> unasked(opens::recoverSessions), Optional.empty());
    batches.whenCertain(() -> unasked(delegating::begin), Optional.empty());
    batches.whenCertain(() -> unasked(quotas::begin), Optional.empty());
  }

  /** Applies the volume's current policy and the protocol number from the DIR. */
  void goBy(VolumePolicy policy, int protocol) {
    boolean isUpgrade = clusterProtocol < protocol;
    clusterProtocol = protocol;
    neighbours.useProtocol(protocol);
    policy.durability().ifPresent(batches::goBy);
    quotas.switchOn(policy.features().contains(VolumeFeature.QUOTAS));
    oversight.audit(policy.features().contains(VolumeFeature.AUDIT));
    if (protocol >= Protocol.GRANTS) {
      batches.noteParents(parents::relinked);
    }
    if (protocol >= Protocol.RESILIENCE) {
      grants().claims().startRecording();
    }
    if (isUpgrade && protocol >= Protocol.RESILIENCE) {
      batches.whenCertain(() -> unasked(parents::enable), Optional.empty());
    }
  }

  private boolean isUnderWay(Attempt attempt) {
    return neighbours.isUnderWay(attempt);
  }

  Batches batches() {
    return batches;
  }

  Grants grants() {
    return delegating.grants();
  }

  Opens opens() {
    return opens;
  }

  Namespace namespace() {
    return namespace;
  }

  void change(QueuedChange<?> operation) {
    batches.add(operation);
  }

  /** Runs background work. If a record is unreadable, the rest is left to the next run. */
  void unasked(Runnable action) {
    try {
      action.run();
    } catch (StoreException e) {
      damage.met(e);
    }
  }

  /** Call about once a second if the volume has other partitions. */
  void look() {
    neighbours.look();
  }

  // ---- requests

  /** Handles a request. A reply follows eventually, unless another node takes over first. */
  void ask(VolumeCommand.Asked command) {
    ask(command, () -> carryOut(command));
  }

  private void ask(VolumeCommand.Asked command, Runnable answer) {
    if (!tenure.mayRead()) {
      refuse(command);
    } else if (batches.areCertain()) {
      answer(command, answer);
    } else {
      batches.whenCertain(
          () -> answerStill(command, answer),
          Optional.of(why -> command.refuse(Errno.EAGAIN, why)));
    }
  }

  /** Rechecks mastership, which may have moved while the request waited. */
  private void answerStill(VolumeCommand.Asked command, Runnable answer) {
    if (tenure.mayRead()) {
      answer(command, answer);
    } else {
      refuse(command);
    }
  }

  private void refuse(VolumeCommand.Asked command) {
    command.refuse(Errno.EAGAIN, "this node is not the master of partition " + partition);
  }

  private void answer(VolumeCommand.Asked command) {
    answer(command, () -> carryOut(command));
  }

  private void answer(VolumeCommand.Asked command, Runnable answer) {
    try {
      answer.run();
    } catch (StoreException e) {
      String why = damage.met(e);
      command.refuse(tenure.handsOver() ? Errno.EAGAIN : Errno.EIO, why);
    }
  }

  private void carryOut(VolumeCommand.Asked command) {
    switch (command) {
      case VolumeCommand.Read c -> read(0, c, command);
      case VolumeCommand.Held c when delegating.grants().isBehind(c.holder()) ->
          c.refuse(Errno.EAGAIN, "partition " + partition + " has restarted");
      case VolumeCommand.Held c -> read(c.holder(), c.read(), command);
      case VolumeCommand.RenewTerm c -> delegating.renew(c);
      case VolumeCommand.EndTerm c -> delegating.end(c);
      case VolumeCommand.Claim c -> handOvers.claim(c);
      case VolumeCommand.Reserve c -> handOvers.reserve(c);
      case VolumeCommand.HandOver c -> change(take(c, Optional.empty()).synced());
      case VolumeCommand.Watch c -> watchers.watch(c);
      case VolumeCommand.Enclose c ->
          change(
              QueuedChange.<Integer>growing(
                      n -> n.enclose(c.tree(), c.parent(), c.inodes()), c.replyTo()::tell)
                  .by(Author.NOBODY));
      case VolumeCommand.CountLinks c ->
          change(
              QueuedChange.<Done>growing(n -> n.countLinks(c.tree(), c.counts()), c.replyTo()::tell)
                  .by(Author.NOBODY));
      case VolumeCommand.SetQuota c -> quotas.set(c);
      case VolumeCommand.Vouch c when c.preallocates() && clusterProtocol >= Protocol.RESILIENCE ->
          quotas.preallocate(c);
      case VolumeCommand.Vouch c -> quotas.vouch(c);
      case VolumeCommand.ReturnVoucher c -> quotas.giveBack(c);
      case VolumeCommand.Allow c -> quotas.allow(c);
      case VolumeCommand.ReturnAllowances c ->
          quotas.release(c.holder(), c.upTo(), c.replyTo()::tell);
      case VolumeCommand.Borrow c -> lending.lend(c);
      case VolumeCommand.Collect c -> lending.giveBack(c);
      case VolumeCommand.Audit c -> oversight.add(c.entry(), c.replyTo()::tell);
      case VolumeCommand.OfMember c ->
          c.refuse(Errno.EOPNOTSUPP, "there are no other replicas of " + partition);

      case VolumeCommand.OpenFile c -> open(c, Optional.empty(), command);
      case VolumeCommand.OpenFiles c -> openAll(c, Optional.empty());
      case VolumeCommand.CloseFiles c -> c.replyTo().tell(opens.close(c));
      case VolumeCommand.RenewSession c -> c.replyTo().tell(opens.renew(c));
      case VolumeCommand.EndSession c -> c.replyTo().tell(opens.end(c.session()));
      case VolumeCommand.ClaimLocks c -> opens.locks().claim(c, c.replyTo()::tell);
      case VolumeCommand.TellLocks c -> opens.tellLocks(c);
      case VolumeCommand.FindLock c -> opens.locks().find(c);
      case VolumeCommand.GetIncarnation c ->
          c.replyTo().tell(Result.ok(incarnation.toldAt(clock.instant())));
      case VolumeCommand.Reopen c -> {
        var unused = opens.reopen(c).thenAccept(c.replyTo()::tell);
      }

      case VolumeCommand.Initialize c ->
          change(QueuedChange.growing(n -> n.initialize(c.policy()), c.replyTo()::tell).synced());
      case VolumeCommand.Change c -> change(operation(c, Optional.empty()));
      case VolumeCommand.Durable(VolumeCommand.Change c) ->
          change(operation(c, Optional.empty()).synced());
      case VolumeCommand.Once(Attempt attempt, VolumeCommand.Repeatable c)
          when attempt.isForOther(incarnation) ->
          c.refuse(Errno.EAGAIN, "partition " + partition + " has restarted");
      case VolumeCommand.Once(Attempt attempt, VolumeCommand.Repeatable c)
          when attempt.isOver(clock.instant()) ->
          c.refuse(Errno.EAGAIN, Opens.NOBODY_WAITS);
      case VolumeCommand.Once(Attempt attempt, VolumeCommand.Repeatable c) -> once(attempt, c);
      case VolumeCommand.Sync c -> change(QueuedChange.sync(c.replyTo()::tell));

      case VolumeCommand.Across c -> neighbours.receive(c);

      case VolumeCommand.BeginTruncate c -> change(truncate(c).by(Author.NOBODY));
      case VolumeCommand.EndTruncate c ->
          change(
              QueuedChange.reclaiming(
                  n -> n.endTruncate(c.inode(), c.truncateEpoch()), c.replyTo()::tell));
      case VolumeCommand.Relocate c when sizes.isMarked(c.inode()) -> settleSize(c);
      case VolumeCommand.Relocate c ->
          // Synced, because the source OSD is about to forget the file.
          change(
              QueuedChange.<Done>reclaiming(
                      n -> n.relocate(c.inode(), c.view(), c.from(), c.to()),
                      result ->
                          c.replyTo().tell(result.map(done -> new Noted(!opens.mayGo(c.inode())))))
                  .synced());
      case VolumeCommand.FindFiles c ->
          c.replyTo().tell(Result.ok(namespace.filesAt(c.osd(), c.afterInode())));
      case VolumeCommand.FindLinks c ->
          c.replyTo()
              .tell(
                  Result.ok(
                      namespace.links(c.firstInode(), c.lastInode(), c.directory(), c.cookie())));
      case VolumeCommand.FindName c ->
          c.replyTo().tell(Result.ok(namespace.nameOf(c.inode(), c.directory(), c.cookie())));
      case VolumeCommand.ReleaseOrphan c -> {
        // Checked within the batch, since a client may open the file before then.
        change(
            QueuedChange.<Done>reclaiming(
                n ->
                    opens.mayGo(c.inode())
                        ? n.releaseOrphan(c.inode())
                        : Result.failed(
                            Errno.EAGAIN, "a client may have file " + c.inode() + " open"),
                c.replyTo()::tell));
      }
      case VolumeCommand.Destroy c ->
          throw new IllegalArgumentException("must be handled by the entity: " + c);
    }
  }

  /**
   * Answers a read once no client can still serve older cached state.
   *
   * @param asked the command as received, for a retry
   */
  private void read(long reader, VolumeCommand.Read read, VolumeCommand.Asked asked) {
    if (read instanceof VolumeCommand.ReadDirectory c) {
      list(reader, c, false);
    } else if (delegating.admits(reader, read, () -> ask(asked))) {
      if (read instanceof VolumeCommand.Lookup c) {
        neighbours.lookup(c, asked);
      } else if (read instanceof VolumeCommand.Describe c && reader != 0) {
        boolean isAlone = opens.hasNoOtherOpener(c.inode(), delegating.grants().session(reader));
        c.replyTo().tell(namespace.describe(c.inode()).map(d -> d.withNoOtherOpener(isAlone)));
      } else if (read instanceof VolumeCommand.GetProtection c) {
        Result<Protection> found = namespace.protection(c.inode(), c.name());
        c.replyTo().tell(found);
        if (found instanceof Result.Ok<Protection>(Protection p) && p.lacksParent()) {
          parents.start();
        }
      } else {
        Reads.answer(read, namespace);
      }
    }
  }

  private void list(long reader, VolumeCommand.ReadDirectory c, boolean hasWaited) {
    Runnable again = () -> ask(c, () -> list(reader, c, true));
    if (!delegating
        .grants()
        .holdsBack(reader, c.inode(), () -> ask(c, () -> list(reader, c, hasWaited)))) {
      neighbours.readDirectory(
          c, (page, answer) -> delegating.lists(reader, c.inode(), page, hasWaited, again, answer));
    }
  }

  private void open(
      VolumeCommand.OpenFile c, Optional<Attempt> attempt, VolumeCommand.Asked asked) {
    long reader = attempt.map(Attempt::holder).orElse(0L);
    if (delegating.admits(
        reader, new VolumeCommand.Describe(c.inode(), c.replyTo()), () -> ask(asked))) {
      opens.open(c, attempt);
    }
  }

  private void openAll(VolumeCommand.OpenFiles c, Optional<OperationId> id) {
    c.replyTo().tell(opens.openAll(c, id, sizes::isRunning));
  }

  /** Delays a migration until the size is known, since only the source OSD has the synced end. */
  private void settleSize(VolumeCommand.Relocate c) {
    if (!grants().holdsBack(Author.NOBODY, List.of(c.inode()), () -> ask(c))) {
      c.replyTo().tell(SizeRecovery.refusal(c.inode()));
    }
  }

  private void once(Attempt attempt, VolumeCommand.Repeatable command) {
    switch (command) {
      case VolumeCommand.Change c -> {
        if (!neighbours.joins(c, attempt)) {
          QueuedChange<?> operation = operation(c, Optional.of(attempt));
          change(DiskLag.isReliedOn(attempt) ? operation.synced() : operation);
        }
      }
      case VolumeCommand.OpenFile c ->
          open(c, Optional.of(attempt), new VolumeCommand.Once(attempt, c));
      case VolumeCommand.OpenFiles c -> openAll(c, Optional.of(attempt.operation()));
      case VolumeCommand.Durable(VolumeCommand.Change c) ->
          change(operation(c, Optional.of(attempt)).synced());
      case VolumeCommand.BeginTruncate c ->
          change(
              oversight.of(truncate(c), c, Optional.of(attempt)).once(attempt, Replay.DESCRIBED));
      case VolumeCommand.HandOver c -> {
        QueuedChange<Taken> taking = take(c, Optional.of(attempt));
        change(DiskLag.isReliedOn(attempt) ? taking.synced() : taking);
      }
    }
  }

  private QueuedChange<Taken> take(VolumeCommand.HandOver c, Optional<Attempt> attempt) {
    return handOvers.take(c, attempt, oversight.auditedClient(attempt));
  }

  private QueuedChange<?> operation(VolumeCommand.Change c, Optional<Attempt> attempt) {
    return oversight.of(changes.operation(c, attempt), c, attempt);
  }

  /** Synced before the OSDs truncate, which cannot be undone. */
  private QueuedChange<FileDescription> truncate(VolumeCommand.BeginTruncate c) {
    opens.entityTakesOver(c.inode());
    return QueuedChange.reclaiming(
            n -> {
              if (sizes.isRunning(c.inode())) {
                return SizeRecovery.refusal(c.inode());
              }
              return c.repeats()
                  ? Result.failed(Errno.EAGAIN, "no earlier attempt has started the truncate")
                  : n.beginTruncate(c.inode(), c.sizeBytes(), opens.writtenBytes(c));
            },
            c.replyTo()::tell)
        .synced();
  }

  /** Removes the garbage record of a file whose objects all OSDs have deleted. */
  void reaped(long inode) {
    change(
        QueuedChange.<Done>reclaiming(
            n -> {
              n.removeGarbage(inode);
              return Result.ok(Done.DONE);
            },
            result -> {}));
  }
}
