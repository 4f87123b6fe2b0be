package io.troupe.actors.volume;

import io.troupe.actors.access.Protection;
import io.troupe.actors.access.Restriction;
import io.troupe.actors.across.Climbed;
import io.troupe.actors.across.Share;
import io.troupe.actors.across.TransactionId;
import io.troupe.actors.across.Vote;
import io.troupe.actors.ask.Refusable;
import io.troupe.actors.audit.AuditEntry;
import io.troupe.actors.audit.AuditPage;
import io.troupe.actors.delegation.Claimed;
import io.troupe.actors.delegation.Deferred;
import io.troupe.actors.delegation.Recall;
import io.troupe.actors.delegation.Reserved;
import io.troupe.actors.delegation.Taken;
import io.troupe.actors.delegation.Term;
import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Result;
import io.troupe.actors.file.Noted;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.Caller;
import io.troupe.actors.fs.FileTime;
import io.troupe.actors.fs.Name;
import io.troupe.actors.fs.VolumeUsage;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.locks.Lock;
import io.troupe.actors.locks.LockWish;
import io.troupe.actors.locks.LocksTold;
import io.troupe.actors.notice.Notices;
import io.troupe.actors.quota.Account;
import io.troupe.actors.quota.Amount;
import io.troupe.actors.quota.Lent;
import io.troupe.actors.quota.Quota;
import io.troupe.actors.quota.QuotaScope;
import io.troupe.actors.quota.Returned;
import io.troupe.actors.quota.Voucher;
import io.troupe.actors.serialization.Added;
import io.troupe.actors.session.NodeProcess;
import io.troupe.actors.session.SessionEvent;
import io.troupe.actors.session.SessionLease;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.apache.pekko.actor.typed.ActorRef;

/**
 * What a Volume entity, the single writer of one partition's namespace, is asked. An acknowledged
 * change is durable, as {@link MetadataDurability} has it; a failed one changed nothing. Errors are
 * those of the system call of the same name, see section 2 of the manual. Permissions are the
 * caller's to check (the kernel does with {@code default_permissions}).
 */
public sealed interface VolumeCommand {

  /** What is answered, in the end. */
  sealed interface Asked extends VolumeCommand, Refusable {}

  // ---- life of a volume

  /**
   * Makes the root directory of a new volume. Repeated on an existing one it changes nothing; EBUSY
   * on one that is being removed.
   */
  record Initialize(VolumePolicy policy, ActorRef<Result<Done>> replyTo) implements Asked {}

  /**
   * Removes everything in the volume, content included; done once nothing of it is left to remove.
   */
  record Destroy(ActorRef<Result<Done>> replyTo) implements Asked {}

  // ---- reads

  /** What changes nothing and is answered from the records. */
  sealed interface Read extends Asked {}

  /** Names "." and ".." are understood. */
  record Lookup(long parent, Name name, ActorRef<Result<Attributes>> replyTo) implements Read {}

  record GetAttributes(long inode, ActorRef<Result<Attributes>> replyTo) implements Read {}

  /** Attributes with the xloc set of a regular file. */
  record Describe(long inode, ActorRef<Result<FileDescription>> replyTo) implements Read {}

  /**
   * @param afterCookie 0 from the start, else the cookie of the last entry seen
   * @param maxEntries 1..4096
   */
  record ReadDirectory(
      long inode, long afterCookie, int maxEntries, ActorRef<Result<DirectoryPage>> replyTo)
      implements Read {}

  record ReadLink(long inode, ActorRef<Result<byte[]>> replyTo) implements Read {}

  record GetXattr(long inode, Name name, ActorRef<Result<byte[]>> replyTo) implements Read {}

  record ListXattrs(long inode, ActorRef<Result<List<Name>>> replyTo) implements Read {}

  record GetUsage(ActorRef<Result<VolumeUsage>> replyTo) implements Read {}

  /**
   * Attributes of what an entry in another partition leads to. EAGAIN where it is not there: the
   * entry has changed since.
   */
  record Follow(long inode, ActorRef<Result<Attributes>> replyTo) implements Read {}

  /** As {@link Follow}, of several; those that are not there are left out. */
  record FollowAll(List<Long> inodes, ActorRef<Result<List<Attributes>>> replyTo) implements Read {
    public FollowAll {
      inodes = List.copyOf(inodes);
    }
  }

  /**
   * For a gate; it waits for no delegation.
   *
   * @param name in the inode, or {@link Name#NONE}
   */
  record GetProtection(long inode, Name name, ActorRef<Result<Protection>> replyTo)
      implements Read {}

  /**
   * For a gate: the unused part of a restricted key's reservation, from this inode number on.
   * ENOENT if the number is used, or was not reserved for that grant.
   */
  record GetReservation(long inode, String grant, ActorRef<Result<Reserved>> replyTo)
      implements Read {}

  /** This partition's part of these accounts. */
  record GetQuotas(List<Account> accounts, ActorRef<Result<List<Quota>>> replyTo) implements Read {
    public GetQuotas {
      accounts = List.copyOf(accounts);
    }
  }

  /** The same of some that it knows, behind one; none at the end. */
  record ListQuotas(Optional<Account> after, ActorRef<Result<List<Quota>>> replyTo)
      implements Read {}

  /** Some entries of the audit log, from a number on. */
  record ReadAudit(long from, ActorRef<Result<AuditPage>> replyTo) implements Read {}

  // ---- trees, quotas and the audit log

  /**
   * Has inodes of this partition count in a tree from now on; those that are gone are passed over.
   * Answered with how many did not before. E2BIG for one that lies in too many.
   *
   * @param tree the root directory for none
   * @param parent the directory in which they were found, which files note that do not know theirs
   * @param inodes at most {@link #MAX_ENCLOSED}
   */
  record Enclose(long tree, long parent, List<Long> inodes, ActorRef<Result<Integer>> replyTo)
      implements Asked {
    public Enclose {
      inodes = List.copyOf(inodes);
    }
  }

  int MAX_ENCLOSED = 1_024;

  /**
   * Scans some directory entries after a position for names of a range of inodes. Omits names that
   * a transaction has locked. Between partitions, from protocol 18 on.
   */
  record FindLinks(
      long firstInode,
      long lastInode,
      long directory,
      long cookie,
      ActorRef<Result<LinkPage>> replyTo)
      implements Asked {}

  /**
   * Records how many names hard-linked files have in a subtree, so that each leaves the subtree
   * with its last name there. Skips files that have changed since. From protocol 18 on.
   *
   * @param counts at most {@link #MAX_ENCLOSED}
   */
  record CountLinks(long tree, List<LinkCount> counts, ActorRef<Result<Done>> replyTo)
      implements Asked {
    public CountLinks {
      counts = List.copyOf(counts);
    }
  }

  /**
   * To each partition, the first one last. Answered with whether all of its inodes are counted; to
   * be asked again until they are.
   */
  record SetQuota(Account account, Amount limit, ActorRef<Result<Boolean>> replyTo)
      implements Asked {}

  /** A client that writes to a file, and the number of its message. */
  record Writer(long inode, long id, long number) {}

  /**
   * Asks for room to make a file so long. EDQUOT; EBUSY where vouchers of others have room that may
   * come back.
   *
   * @param writer of whose messages that with the highest number counts
   * @param spareBytes more, as far as there is plenty
   * @param preallocates charges the file for that length until it is truncated or deleted, as for
   *     FALLOC_FL_KEEP_SIZE. Before protocol 18 the request gets an ordinary voucher
   */
  record Vouch(
      Writer writer,
      long reachBytes,
      long spareBytes,
      ActorRef<Result<Voucher>> replyTo,
      @Added boolean preallocates)
      implements Asked {
    public Vouch(
        Writer writer, long reachBytes, long spareBytes, ActorRef<Result<Voucher>> replyTo) {
      this(writer, reachBytes, spareBytes, replyTo, false);
    }
  }

  /** The writer needs its voucher no further than that. */
  record ReturnVoucher(Writer writer, long reachBytes, ActorRef<Result<Done>> replyTo)
      implements Asked {}

  /**
   * Asks for an <i>allowance</i>: quota that counts as taken until deferred changes of the holder
   * use it or the holder returns it. The answer is all of {@code wanted}, or {@link Amount#NONE}
   * near a limit. Repeating the request grants no more.
   *
   * @param number grows with each request of the holder
   * @param inode a writable inode in the scope's trees, which a gate checks
   */
  record Allow(
      long holder,
      long number,
      long inode,
      QuotaScope scope,
      Amount wanted,
      ActorRef<Result<Amount>> replyTo)
      implements Asked {}

  /** How long a holder may draw on an allowance, counted from its request. */
  Duration ALLOWANCE_VALIDITY = Duration.ofSeconds(1);

  /** Frees the rest of the holder's allowances up to that number. The MRC has all their uses. */
  record ReturnAllowances(long holder, long upTo, ActorRef<Result<Done>> replyTo)
      implements Asked {}

  /**
   * To the first partition, from one that lacks room. Repeated, it lends no more.
   *
   * @param needed in all, with what its inodes take; 0 of what it does not lack
   * @param returned see {@link Returned#total}
   */
  record Borrow(
      Account account,
      int partition,
      Amount needed,
      Amount returned,
      ActorRef<Result<Lent>> replyTo)
      implements Asked {}

  /**
   * From the first partition: all room that is not taken is to be returned.
   *
   * @param lent see {@link Lent#total}
   */
  record Collect(Account account, Amount lent, ActorRef<Result<Returned>> replyTo)
      implements Asked {}

  /** Adds to the audit log, where the volume has one, what changes nothing. */
  record Audit(AuditEntry entry, ActorRef<Result<Done>> replyTo) implements Asked {}

  // ---- of any node that keeps the partition

  /** What is answered by the master and by the others. */
  sealed interface OfMember extends Asked {}

  /**
   * A read that may miss what was changed last. EAGAIN where the node does not know whether its
   * records are new enough.
   *
   * @param maxAge everything has to be there that was acknowledged so long before the question
   *     arrived; {@link #ANY_AGE} asks for what there is
   */
  record Relaxed(Duration maxAge, Read read) implements OfMember {
    public static final Duration ANY_AGE = Duration.ofDays(100_000);

    @Override
    public ActorRef<? extends Result<?>> replyTo() {
      return read.replyTo();
    }
  }

  /**
   * Asked of the master by the others: up to where its log is applied. Whoever has that, too, has
   * all that was acknowledged before the question.
   */
  record GetPosition(ActorRef<Result<Long>> replyTo) implements OfMember {}

  // ---- delegations

  /** Who asks holds what the answer shows of this partition from then on, if it has a term. */
  record Held(long holder, Read read) implements Asked {
    @Override
    public ActorRef<? extends Result<?>> replyTo() {
      return read.replyTo();
    }
  }

  /**
   * Begins a holder's term or makes it longer, and answers recalls.
   *
   * @param holder names one mount, in all partitions; not 0
   * @param number larger with each that the holder sends
   * @param session gets the recalls
   * @param most so many delegations it has room for
   * @param heard numbers of {@link Recall}s
   * @param done likewise
   * @param handsOver it is at work on a recall: what it has deferred is on its way
   * @param releasedClaims it no longer uses the {@link Claim}s up to this number, and has flushed
   *     all changes that it made under them; 0 for none
   */
  record RenewTerm(
      long holder,
      long number,
      ActorRef<SessionEvent> session,
      int most,
      List<Long> heard,
      List<Long> done,
      boolean handsOver,
      ActorRef<Result<Term>> replyTo,
      @Added long releasedClaims)
      implements Asked {
    public RenewTerm {
      heard = List.copyOf(heard);
      done = List.copyOf(done);
    }

    /** Releases no claims. */
    public RenewTerm(
        long holder,
        long number,
        ActorRef<SessionEvent> session,
        int most,
        List<Long> heard,
        List<Long> done,
        boolean handsOver,
        ActorRef<Result<Term>> replyTo) {
      this(holder, number, session, most, heard, done, handsOver, replyTo, 0);
    }
  }

  /**
   * The holder has nothing any more, and nobody is to wait for it.
   *
   * @param number as in {@link RenewTerm}: behind a larger one it does nothing
   */
  record EndTerm(long holder, long number, ActorRef<Result<Done>> replyTo) implements Asked {
    /**
     * The number with which a process that has replayed the holder's backlog releases its claims.
     * The term runs out by itself, because the holder's kernel may still have caches.
     */
    public static final long CLAIMS_ONLY = Long.MIN_VALUE;
  }

  /**
   * Asks to hold inodes alone, of a directory with all its names: whoever else reads or changes
   * them has the holder hand over first. It gets those that nobody else holds anything of.
   *
   * @param inodes at most {@link #MAX_CLAIMED}
   * @param number larger with each that the holder sends; 0 from older clients
   */
  record Claim(
      long holder, List<Long> inodes, ActorRef<Result<Claimed>> replyTo, @Added long number)
      implements Asked {
    public Claim {
      inodes = List.copyOf(inodes);
    }
  }

  int MAX_CLAIMED = 1_024;

  /**
   * Asks for numbers of future inodes, and where their content goes.
   *
   * @param usesAllowances false of a client that does not know of the volume's quotas, if any
   * @param previous the last number of the client's previous reservation; 0 for none
   * @param grant set by a gate for a restricted key, which may use only numbers reserved with it
   */
  record Reserve(
      ActorRef<Result<Reserved>> replyTo,
      @Added boolean usesAllowances,
      @Added long previous,
      @Added String grant)
      implements Asked {
    public Reserve(ActorRef<Result<Reserved>> replyTo) {
      this(replyTo, false, 0, "");
    }
  }

  /**
   * Changes that a holder has answered by itself, to be carried out in this order, each once. It is
   * taken by a full disk, too, and waits for no recall that it causes.
   *
   * @param first the number of the first; those of a holder count from 1 in each partition
   * @param opens files among those that it makes which the session has open
   * @param restriction set by a gate for a restricted key
   */
  record HandOver(
      long holder,
      long first,
      List<Deferred> changes,
      List<Long> opens,
      ActorRef<SessionEvent> session,
      ActorRef<Result<Taken>> replyTo,
      @Added Optional<Restriction> restriction)
      implements Repeatable {
    public HandOver {
      changes = List.copyOf(changes);
      opens = List.copyOf(opens);
    }

    public HandOver(
        long holder,
        long first,
        List<Deferred> changes,
        List<Long> opens,
        ActorRef<SessionEvent> session,
        ActorRef<Result<Taken>> replyTo) {
      this(holder, first, changes, opens, session, replyTo, Optional.empty());
    }
  }

  /** Changes in one {@link HandOver}: some milliseconds of an MRC. */
  int MAX_HANDED_OVER = 256;

  // ---- who watches

  /**
   * Asks what has changed. From the first such question on the partition keeps its latest notices,
   * until nobody has asked for a week.
   *
   * @param from {@link Notices#next}; 0 for what comes from now on
   * @param waits for half a second, where there is nothing yet
   */
  record Watch(long from, boolean waits, ActorRef<Result<Notices>> replyTo) implements Asked {}

  // ---- open files

  /**
   * Opens a regular file: as {@link Describe}, and the session is counted as having it open. A cut
   * may be pending: who reads behind it, or writes, has it finished first.
   */
  record OpenFile(
      long inode, ActorRef<SessionEvent> session, ActorRef<Result<FileDescription>> replyTo)
      implements Repeatable {}

  /**
   * Counts one open of each of these regular files, and describes them; other inodes are left out.
   * It grants no delegation and waits for no writer, so a description is valid only if it matches
   * attributes that the client holds. EBUSY if a file cannot be opened at once; nothing is counted
   * then. Since {@code Protocol.BULK_TRANSFERS}.
   *
   * @param inodes distinct, and at most {@link #MAX}
   */
  record OpenFiles(
      List<Long> inodes,
      ActorRef<SessionEvent> session,
      ActorRef<Result<List<FileDescription>>> replyTo)
      implements Repeatable {
    /** About a millisecond of the MRC. */
    public static final int MAX = 64;

    public OpenFiles {
      inodes = List.copyOf(inodes);
    }
  }

  /**
   * Takes opens of the session back, one for each time that an inode is named. They may come late,
   * which delays the end of files without a name. Repeated under its number until it is answered,
   * it takes them back once. ESTALE where the Volume has begun anew since.
   *
   * @param number from 1 on; of those under way the largest is less than 64 above the smallest
   */
  record CloseFiles(
      Incarnation incarnation,
      long number,
      List<Long> inodes,
      ActorRef<SessionEvent> session,
      ActorRef<Result<Done>> replyTo)
      implements Asked {
    public CloseFiles {
      inodes = List.copyOf(inodes);
    }
  }

  /**
   * Which begin of the Volume answers, and what its clock shows. Who has what open it has in
   * memory: a session that sees another incarnation than before tells anew, by {@link Reopen}.
   */
  record GetIncarnation(ActorRef<Result<Incarnation>> replyTo) implements Asked {}

  /**
   * What the session has open, as far as it fits: each inode counts at least so often as is told
   * here. ESTALE where the Volume has begun anew since.
   *
   * @param round larger with each that the session tells; one that comes behind a larger one is too
   *     old to count
   * @param files at most {@link #MAX_REOPENED}; an inode whose close is under way is told later
   * @param epoch as in {@link ClaimLocks}
   */
  record Reopen(
      Incarnation incarnation,
      long round,
      ActorRef<SessionEvent> session,
      List<OpenCount> files,
      ActorRef<Result<Done>> replyTo,
      @Added long epoch)
      implements Asked {
    public Reopen(
        Incarnation incarnation,
        long round,
        ActorRef<SessionEvent> session,
        List<OpenCount> files,
        ActorRef<Result<Done>> replyTo) {
      this(incarnation, round, session, files, replyTo, 0);
    }

    public Reopen {
      files = List.copyOf(files);
    }
  }

  /**
   * Begins or renews a durable session, and attaches it to an actor. What an earlier actor or
   * Volume had of it stays reserved until the client has reported its state. Since {@code
   * Protocol.RESILIENCE}.
   *
   * @param host set by a client inside a node
   * @param verify files on which the client may have locks; at most {@link #MAX_REOPENED}
   * @param reportedEpoch in which the client has reported all its opens and locks, or 0
   */
  record RenewSession(
      UUID id,
      ActorRef<SessionEvent> session,
      Optional<NodeProcess> host,
      List<Long> verify,
      long reportedEpoch,
      ActorRef<Result<SessionLease>> replyTo)
      implements Asked {
    public RenewSession {
      verify = List.copyOf(verify);
    }
  }

  /**
   * Releases the opens and locks of a session at once.
   *
   * @param session its UUID, or the name of its actor if it is not durable
   */
  record EndSession(String session, ActorRef<Result<Done>> replyTo) implements Asked {}

  /**
   * From now on this session alone tells whose the locks of a file are, until it has given its last
   * open of the file back. ENOLCK where another one does, or where the file's entity counts its
   * opens; EAGAIN while others may still tell what they have since the Volume began.
   *
   * @param shares see {@link OpenCount}
   * @param number as in {@link TellLocks}: what was told before counts no more
   * @param epoch {@link SessionLease#epoch}, or 0 without a durable session; EAGAIN if outdated
   */
  record ClaimLocks(
      long inode,
      ActorRef<SessionEvent> session,
      ActorRef<Result<Done>> replyTo,
      @Added boolean shares,
      @Added long number,
      @Added long epoch)
      implements Asked {
    public ClaimLocks(
        long inode,
        ActorRef<SessionEvent> session,
        ActorRef<Result<Done>> replyTo,
        boolean shares,
        long number) {
      this(inode, session, replyTo, shares, number, 0);
    }
  }

  /**
   * All locks that a session has of a file which others lock, too, and all that it wants. Who has
   * told something of a file decides no more by itself whose its locks are, as after {@link
   * ClaimLocks}. ENOLCK and EAGAIN as there; ESTALE where the Volume has begun anew since.
   *
   * @param number grows with each that the session tells, of whatever file: ESTALE for one that
   *     comes behind a larger one
   * @param held at most three times {@link #MAX_LOCKS}: one that was granted may have made three of
   *     one
   * @param wishes at most {@link #MAX_LOCKS}
   * @param epoch as in {@link ClaimLocks}
   */
  record TellLocks(
      long inode,
      Incarnation incarnation,
      ActorRef<SessionEvent> session,
      long number,
      List<Lock> held,
      List<LockWish> wishes,
      ActorRef<Result<LocksTold>> replyTo,
      @Added long epoch)
      implements Asked {
    public TellLocks(
        long inode,
        Incarnation incarnation,
        ActorRef<SessionEvent> session,
        long number,
        List<Lock> held,
        List<LockWish> wishes,
        ActorRef<Result<LocksTold>> replyTo) {
      this(inode, incarnation, session, number, held, wishes, replyTo, 0);
    }

    public TellLocks {
      held = List.copyOf(held);
      wishes = List.copyOf(wishes);
    }
  }

  /** The first lock in a file that keeps the session from having this one, if any. */
  record FindLock(
      long inode, ActorRef<SessionEvent> session, Lock wanted, ActorRef<Result<List<Lock>>> replyTo)
      implements Asked {}

  /** Of one client and file, where several clients lock it. */
  int MAX_LOCKS = 1_000;

  /** More go with the next {@link Reopen}. */
  int MAX_REOPENED = 1_000;

  // ---- changes

  /** What a client may ask for again, when no answer came. */
  sealed interface Repeatable extends Asked {}

  /** What clients change in the namespace. */
  sealed interface Change extends Repeatable {}

  /**
   * Is carried out once, however often it is asked for: later attempts get the answer of the first.
   * EAGAIN says that it may or may not have been carried out; then it is to be asked for again,
   * best after {@link GetIncarnation}, since it may be meant for another Volume than the one that
   * serves, or have come too late. With any other answer it is over: no attempt that comes later
   * does anything.
   */
  record Once(Attempt attempt, Repeatable command) implements Asked {
    @Override
    public ActorRef<? extends Result<?>> replyTo() {
      return command.replyTo();
    }
  }

  /** The change is answered when it is on the disk, with all that was acknowledged before it. */
  record Durable(Change change) implements Repeatable {
    @Override
    public ActorRef<? extends Result<?>> replyTo() {
      return change.replyTo();
    }
  }

  /** Is answered when all that was acknowledged before it is on the disk. */
  record Sync(ActorRef<Result<Done>> replyTo) implements Asked {}

  /**
   * Creates a regular file, or opens the one that is there unless {@code exclusive}. One that is
   * called {@link Name#NONE} has no name until it is linked, and goes with its last close before.
   *
   * @param opener counted as having the file open, as by {@link OpenFile}
   */
  record CreateFile(
      long parent,
      Name name,
      int mode,
      Caller caller,
      boolean exclusive,
      Optional<ActorRef<SessionEvent>> opener,
      ActorRef<Result<CreatedFile>> replyTo)
      implements Change {}

  /** Makes a file, FIFO, socket or device node, by the type bits of {@code mode}. */
  record MakeNode(
      long parent,
      Name name,
      int mode,
      int rdev,
      Caller caller,
      ActorRef<Result<Attributes>> replyTo)
      implements Change {}

  record MakeDirectory(
      long parent, Name name, int mode, Caller caller, ActorRef<Result<Attributes>> replyTo)
      implements Change {}

  /**
   * @param target 1..4095 bytes
   */
  record MakeSymlink(
      long parent, Name name, byte[] target, Caller caller, ActorRef<Result<Attributes>> replyTo)
      implements Change {}

  record Link(long inode, long newParent, Name newName, ActorRef<Result<Attributes>> replyTo)
      implements Change {}

  record Unlink(long parent, Name name, ActorRef<Result<Done>> replyTo) implements Change {}

  record RemoveDirectory(long parent, Name name, ActorRef<Result<Done>> replyTo)
      implements Change {}

  record Rename(
      long parent,
      Name name,
      long newParent,
      Name newName,
      RenameMode mode,
      ActorRef<Result<Done>> replyTo)
      implements Change {}

  record SetAttributes(long inode, AttributeChange change, ActorRef<Result<Attributes>> replyTo)
      implements Change {}

  /**
   * A client tells how far a file reaches that it has written to. Counts only with the file's
   * current truncate epoch and only where it is larger; the modification time, too, counts only
   * with that epoch, since the truncate came later. EAGAIN for an older epoch while a cut is
   * pending: what was written may still be cut off.
   *
   * @param clearPrivileges the write took set-user-id and set-group-id away
   * @param handsBack it is made for a {@link Recall}, and waits neither for others nor for a cut
   * @param setsMark identifies a size mark to set. While the file has it, its OSDs may have a newer
   *     size than the MRC, which asks them if the writer loses its delegation. EAGAIN while the
   *     file has the mark of another client
   * @param removesMark identifies the client's size mark, which this report makes obsolete
   * @param deadHolder whose successor reports all that it has written, so that its mark is
   *     obsolete; 0 in other reports
   */
  record ReportSize(
      long inode,
      int truncateEpoch,
      long sizeBytes,
      FileTime mtime,
      boolean clearPrivileges,
      ActorRef<Result<Attributes>> replyTo,
      @Added boolean handsBack,
      @Added Optional<FileTime> setsMark,
      @Added Optional<FileTime> removesMark,
      @Added long deadHolder)
      implements Change {
    public ReportSize(
        long inode,
        int truncateEpoch,
        long sizeBytes,
        FileTime mtime,
        boolean clearPrivileges,
        ActorRef<Result<Attributes>> replyTo,
        boolean handsBack) {
      this(
          inode,
          truncateEpoch,
          sizeBytes,
          mtime,
          clearPrivileges,
          replyTo,
          handsBack,
          Optional.empty(),
          Optional.empty(),
          0);
    }

    public ReportSize(
        long inode,
        int truncateEpoch,
        long sizeBytes,
        FileTime mtime,
        boolean clearPrivileges,
        ActorRef<Result<Attributes>> replyTo) {
      this(inode, truncateEpoch, sizeBytes, mtime, clearPrivileges, replyTo, false);
    }
  }

  /**
   * Sets an extended attribute: ERANGE for a name of other than 1..255 bytes, E2BIG for a value of
   * more than 64 KiB, ENOSPC where the inode would have more than 256 of them or more than 256 KiB
   * of names and values.
   */
  record SetXattr(
      long inode, Name name, byte[] value, XattrMode mode, ActorRef<Result<Done>> replyTo)
      implements Change {}

  record RemoveXattr(long inode, Name name, ActorRef<Result<Done>> replyTo) implements Change {}

  /**
   * To the partition that has the root directory: where that is empty, nothing is made in the
   * volume from then on, which is about to be removed; else ENOTEMPTY.
   */
  record Retire(ActorRef<Result<Done>> replyTo) implements Change {}

  // ---- from File entities

  /**
   * First half of a truncate, from the File entity: raises the truncate epoch, sets the size and
   * remembers that the OSDs have not cut their objects yet. Where they have not done so for the
   * truncate before, it takes that one's place, and cuts no less.
   *
   * @param session whose truncate it is, if it has the file open
   * @param writtenBytes up to where that session has written
   * @param repeats it may not be begun now, but an earlier attempt may have been: EAGAIN where none
   *     was
   */
  record BeginTruncate(
      long inode,
      long sizeBytes,
      Optional<ActorRef<SessionEvent>> session,
      long writtenBytes,
      ActorRef<Result<FileDescription>> replyTo,
      @Added boolean repeats)
      implements Repeatable {
    public BeginTruncate(
        long inode,
        long sizeBytes,
        Optional<ActorRef<SessionEvent>> session,
        long writtenBytes,
        ActorRef<Result<FileDescription>> replyTo) {
      this(inode, sizeBytes, session, writtenBytes, replyTo, false);
    }
  }

  /** Second half: all OSDs have cut; the file is no longer marked. */
  record EndTruncate(long inode, int truncateEpoch, ActorRef<Result<Attributes>> replyTo)
      implements Asked {}

  /**
   * From the File entity: an OSD's part of the file's content is at another one. Where the record
   * says so already it succeeds, too. ENOENT where the file is gone, EAGAIN while it is being
   * deleted at that OSD, or where that was so in an earlier view.
   *
   * @param view of the xloc set from before the OSD was asked: what comes late, when the content
   *     may be there once more, changes nothing
   */
  record Relocate(long inode, int view, OsdId from, OsdId to, ActorRef<Result<Noted>> replyTo)
      implements Asked {}

  /**
   * Asks for files whose place an OSD is, with content or without; as many as can be looked at in
   * some milliseconds.
   *
   * @param afterInode {@link FilesFound#lastLooked}; 0 from the first
   */
  record FindFiles(OsdId osd, long afterInode, ActorRef<Result<FilesFound>> replyTo)
      implements Asked {}

  /**
   * Asks for a name that an inode has in this partition; as far as can be looked in some
   * milliseconds. Where the inode is a directory of this partition its parent is told first.
   *
   * @param directory {@link NameFound#directory}; 0 from the first
   * @param cookie {@link NameFound#cookie}
   */
  record FindName(long inode, long directory, long cookie, ActorRef<Result<NameFound>> replyTo)
      implements Asked {}

  /**
   * The File entity of an unlinked file saw the last close: the inode and its objects may go.
   * EAGAIN where the Volume knows of somebody who has it open.
   */
  record ReleaseOrphan(long inode, ActorRef<Result<Done>> replyTo) implements Asked {}

  // ---- between the partitions of a volume

  /** What the Volumes of one volume's partitions ask each other. */
  sealed interface Across extends Asked {}

  /**
   * The first of a directory and its ancestors that is the one looked for, the root, or kept by
   * another partition, unless another transaction moves one on the way. EAGAIN where one is gone.
   */
  record Climb(
      TransactionId transaction, long directory, long lookedFor, ActorRef<Result<Climbed>> replyTo)
      implements Across {}

  /**
   * Asks for a promise to carry shares of a transaction out, or to drop them, as {@link Conclude}
   * will say; until then others wait for what they concern. ESTALE where something is not as the
   * shares expect it. Repeated, it is answered the same.
   */
  record Prepare(
      TransactionId transaction,
      List<Share> shares,
      ActorRef<Result<Vote>> replyTo,
      @Added long holder)
      implements Across {
    public Prepare(TransactionId transaction, List<Share> shares, ActorRef<Result<Vote>> replyTo) {
      this(transaction, shares, replyTo, 0);
    }

    public Prepare {
      shares = List.copyOf(shares);
    }
  }

  /**
   * The transaction is decided. Repeated, it changes nothing.
   *
   * @param ticket of the promise, where it is to be kept
   * @param holder see {@link Attempt#holder}
   */
  record Conclude(
      TransactionId transaction,
      long ticket,
      boolean carryOut,
      ActorRef<Result<Done>> replyTo,
      @Added long holder)
      implements Across {
    public Conclude(
        TransactionId transaction, long ticket, boolean carryOut, ActorRef<Result<Done>> replyTo) {
      this(transaction, ticket, carryOut, replyTo, 0);
    }
  }

  /**
   * Whoever has promised and heard nothing asks the transaction's coordinator whether to carry its
   * share out. EAGAIN while that is open.
   */
  record GetVerdict(TransactionId transaction, long ticket, ActorRef<Result<Boolean>> replyTo)
      implements Across {}

  /** Messages of the entity to itself; they never leave its node. */
  non-sealed interface Local extends VolumeCommand {}
}
