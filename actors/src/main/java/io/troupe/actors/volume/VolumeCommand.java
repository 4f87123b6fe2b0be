package io.troupe.actors.volume;

import io.troupe.actors.access.InodePermissions;
import io.troupe.actors.access.WriteBackAuthorizationContext;
import io.troupe.actors.ask.RequestWithErrorReply;
import io.troupe.actors.audit.AuditEntry;
import io.troupe.actors.audit.AuditPage;
import io.troupe.actors.delegation.DelegationLease;
import io.troupe.actors.delegation.DelegationRecall;
import io.troupe.actors.delegation.ExclusiveDelegationGrant;
import io.troupe.actors.delegation.ReservedInodeRange;
import io.troupe.actors.delegation.WriteBackBatchAck;
import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.Caller;
import io.troupe.actors.fs.ExpectedInode;
import io.troupe.actors.fs.FileTime;
import io.troupe.actors.fs.Name;
import io.troupe.actors.fs.PartSplit;
import io.troupe.actors.fs.ReplicaLocationList;
import io.troupe.actors.fs.VolumeUsage;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.locks.FileLockReply;
import io.troupe.actors.locks.FileLockRequest;
import io.troupe.actors.locks.Lock;
import io.troupe.actors.metrics.Load;
import io.troupe.actors.notice.Notices;
import io.troupe.actors.quota.Account;
import io.troupe.actors.quota.Amount;
import io.troupe.actors.quota.InodeQuotaOwnership;
import io.troupe.actors.quota.Quota;
import io.troupe.actors.quota.QuotaGrantReply;
import io.troupe.actors.quota.QuotaReclaimReply;
import io.troupe.actors.quota.WriteQuotaVoucher;
import io.troupe.actors.schema.AddedInLaterRelease;
import io.troupe.actors.session.ClientStatus;
import io.troupe.actors.session.NodeProcess;
import io.troupe.actors.session.PartitionServerIncarnation;
import io.troupe.actors.session.SessionEvent;
import io.troupe.actors.session.SessionLease;
import io.troupe.actors.transaction.AncestorWalkResult;
import io.troupe.actors.transaction.PrepareVote;
import io.troupe.actors.transaction.TransactionId;
import io.troupe.actors.transaction.TransactionParticipantOperation;
import io.troupe.actors.trash.TrashRequest;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.apache.pekko.actor.typed.ActorRef;

/**
 * Messages to a Volume entity, the single writer of one partition's namespace. An acknowledged
 * change is durable as defined by {@link MetadataDurability}; a failed one changed nothing. Errors
 * are those of the system call of the same name. The caller must check permissions, as the kernel
 * does with {@code default_permissions}.
 */
public sealed interface VolumeCommand {

  /** A command that gets a reply. */
  sealed interface Asked extends VolumeCommand, RequestWithErrorReply {}

  // ---- volume lifecycle

  /**
   * Creates the root directory of a new volume. Idempotent; EBUSY if the volume is being removed.
   */
  record Initialize(VolumePolicy policy, ActorRef<Result<Done>> replyTo) implements Asked {}

  /**
   * Asks the first partition how many partitions are ready for directories. Needs {@link
   * io.troupe.actors.directory.ClusterFeature#ADDED_PARTITIONS}.
   *
   * @param expectsMore makes it record that number, so that it recognizes the partitions that the
   *     DIR adds later
   */
  record CountPartitions(boolean expectsMore, ActorRef<Result<Integer>> replyTo) implements Asked {}

  /** Removes all metadata and data of the volume, and replies when nothing is left. */
  record Destroy(ActorRef<Result<Done>> replyTo) implements Asked {}

  // ---- reads

  /** A read-only request that is served from the stored records. */
  sealed interface Read extends Asked {}

  /** Looks up a name, which may be "." or "..". */
  record Lookup(long parent, Name name, ActorRef<Result<Attributes>> replyTo) implements Read {}

  record GetAttributes(long inode, ActorRef<Result<Attributes>> replyTo) implements Read {}

  /** Gets the attributes, and the xloc set of a regular file. */
  record Describe(long inode, ActorRef<Result<AttributesAndLayout>> replyTo) implements Read {}

  /**
   * Reads a page of a directory.
   *
   * @param afterCookie 0 to start, otherwise the cookie of the last entry seen
   * @param maxEntries 1..4096
   * @param fromName makes the master list in the order of the names' bytes, from this name on, and
   *     ignore the cookie. While it indexes a large directory, each page is empty and not the last
   */
  record ReadDirectory(
      long inode,
      long afterCookie,
      int maxEntries,
      ActorRef<Result<DirectoryPage>> replyTo,
      @AddedInLaterRelease Optional<Name> fromName)
      implements Read {
    public ReadDirectory(
        long inode, long afterCookie, int maxEntries, ActorRef<Result<DirectoryPage>> replyTo) {
      this(inode, afterCookie, maxEntries, replyTo, Optional.empty());
    }
  }

  record ReadLink(long inode, ActorRef<Result<byte[]>> replyTo) implements Read {}

  record GetXattr(long inode, Name name, ActorRef<Result<byte[]>> replyTo) implements Read {}

  record ListXattrs(long inode, ActorRef<Result<List<Name>>> replyTo) implements Read {}

  record GetUsage(ActorRef<Result<VolumeUsage>> replyTo) implements Read {}

  /**
   * Gets the attributes of an inode whose entry is in another partition. EAGAIN if the inode does
   * not exist, which means that the entry has changed.
   */
  record Follow(long inode, ActorRef<Result<Attributes>> replyTo) implements Read {}

  /** Like {@link Follow} for several inodes. Missing ones are omitted. */
  record FollowAll(List<Long> inodes, ActorRef<Result<List<Attributes>>> replyTo) implements Read {
    public FollowAll {
      inodes = List.copyOf(inodes);
    }
  }

  /**
   * Gets the data for a gate's permission check, without waiting for any recall.
   *
   * @param name an entry of the inode to look up, or {@link Name#NONE}
   */
  record GetProtection(long inode, Name name, ActorRef<Result<InodePermissions>> replyTo)
      implements Read {}

  /**
   * For a gate: the unused part of a restricted key's reservation, from this inode number on.
   * ENOENT if the number is used, or was not reserved for that grant.
   */
  record GetReservation(long inode, String grant, ActorRef<Result<ReservedInodeRange>> replyTo)
      implements Read {}

  /** Gets this partition's share of the given accounts. */
  record GetQuotas(List<Account> accounts, ActorRef<Result<List<Quota>>> replyTo) implements Read {
    public GetQuotas {
      accounts = List.copyOf(accounts);
    }
  }

  /** Lists a page of this partition's accounts after the given one; empty at the end. */
  record ListQuotas(Optional<Account> after, ActorRef<Result<List<Quota>>> replyTo)
      implements Read {}

  /** Reads a page of the audit log, starting at a sequence number. */
  record ReadAudit(long from, ActorRef<Result<AuditPage>> replyTo) implements Read {}

  // ---- subtrees, quotas and the audit log

  /**
   * Adds inodes of this partition to a subtree, skipping deleted ones. The reply is the number of
   * newly added inodes. E2BIG if an inode would be in too many subtrees.
   *
   * @param tree the subtree's root; the volume's root directory for none
   * @param parent the directory that contains them; files without a recorded parent store it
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
      ActorRef<Result<DentryScanPage>> replyTo)
      implements Asked {}

  /**
   * Records how many names hard-linked files have in a subtree, so that each leaves the subtree
   * with its last name there. Skips files that have changed since. From protocol 18 on.
   *
   * @param counts at most {@link #MAX_ENCLOSED}
   */
  record CountLinks(long tree, List<SubtreeHardLinkCount> counts, ActorRef<Result<Done>> replyTo)
      implements Asked {
    public CountLinks {
      counts = List.copyOf(counts);
    }
  }

  /**
   * Sets a limit. It is sent to every partition, to the first one last. The reply says whether the
   * partition has counted all its inodes; the caller repeats the request until it has.
   */
  record SetQuota(Account account, Amount limit, ActorRef<Result<Boolean>> replyTo)
      implements Asked {}

  /** Identifies a client that writes to a file, with the sequence number of its message. */
  record Writer(long inode, long id, long number) {}

  /**
   * Requests a voucher for extending a file to the given length. Fails with EDQUOT, or with EBUSY
   * if other vouchers hold quota that may be returned.
   *
   * @param writer only its message with the highest number counts
   * @param spareBytes extra bytes, granted if quota is plentiful
   * @param preallocates charges the file for that length until it is truncated or deleted, as for
   *     FALLOC_FL_KEEP_SIZE. Before protocol 18 the request gets an ordinary voucher
   */
  record Vouch(
      Writer writer,
      long reachBytes,
      long spareBytes,
      ActorRef<Result<WriteQuotaVoucher>> replyTo,
      @AddedInLaterRelease boolean preallocates)
      implements Asked {}

  /** Returns the part of a voucher beyond the given offset. */
  record ReturnVoucher(Writer writer, long reachBytes, ActorRef<Result<Done>> replyTo)
      implements Asked {}

  /**
   * Requests an <i>allowance</i>: quota that stays reserved until the holder's deferred changes use
   * it or the holder returns it. The reply is all of {@code wanted}, or {@link Amount#NONE} near a
   * limit. A retry grants nothing more.
   *
   * @param number increases with each request of the holder
   * @param inode a writable inode in the scope's subtrees, which a gate checks
   */
  record Allow(
      long holder,
      long number,
      long inode,
      InodeQuotaOwnership scope,
      Amount wanted,
      ActorRef<Result<Amount>> replyTo)
      implements Asked {}

  /** How long a holder may draw on an allowance, counted from its request. */
  Duration ALLOWANCE_VALIDITY = Duration.ofSeconds(1);

  /**
   * Releases the unused part of the holder's allowances up to that number. The holder must have
   * flushed all changes that used them.
   */
  record ReturnAllowances(long holder, long upTo, ActorRef<Result<Done>> replyTo)
      implements Asked {}

  /**
   * Requests quota from the first partition. Idempotent.
   *
   * @param needed the total that the sender needs, including its usage; 0 in a component that
   *     suffices
   * @param returned see {@link QuotaReclaimReply#total}
   */
  record Borrow(
      Account account,
      int partition,
      Amount needed,
      Amount returned,
      ActorRef<Result<QuotaGrantReply>> replyTo)
      implements Asked {}

  /**
   * The first partition's request to return all unused quota.
   *
   * @param lent see {@link QuotaGrantReply#total}
   */
  record Collect(Account account, Amount lent, ActorRef<Result<QuotaReclaimReply>> replyTo)
      implements Asked {}

  /** Records an event that changes nothing in the audit log, if the volume has one. */
  record Audit(AuditEntry entry, ActorRef<Result<Done>> replyTo) implements Asked {}

  // ---- requests to any member of the partition

  /** A request that followers answer as well as the master. */
  sealed interface OfMember extends Asked {}

  /**
   * A read with bounded staleness. EAGAIN if the node cannot confirm that its state is recent
   * enough.
   *
   * @param maxAge the read must reflect all changes acknowledged at least this long before it
   *     arrived; {@link #ANY_AGE} accepts any state
   */
  record Relaxed(Duration maxAge, Read read) implements OfMember {
    public static final Duration ANY_AGE = Duration.ofDays(100_000);

    @Override
    public ActorRef<? extends Result<?>> replyTo() {
      return read.replyTo();
    }
  }

  /**
   * A follower's request for the master's applied log position, like Raft's ReadIndex. At that
   * position a member has all changes acknowledged before the request.
   */
  record GetPosition(ActorRef<Result<Long>> replyTo) implements OfMember {}

  // ---- snapshots

  /**
   * Reads names, attributes or permissions as a snapshot has them; ESTALE if that snapshot does not
   * exist. Data locations are the current ones. Since protocol 19.
   */
  record At(int snapshot, Read read) implements Asked {
    @Override
    public ActorRef<? extends Result<?>> replyTo() {
      return read.replyTo();
    }
  }

  /** See {@link SnapshotRequest}. */
  record Snapshots(SnapshotRequest request) implements Asked {
    @Override
    public ActorRef<? extends Result<?>> replyTo() {
      return request.replyTo();
    }
  }

  // ---- trash and usage

  /** See {@link TrashRequest}. */
  record Trash(TrashRequest request) implements Asked {
    @Override
    public ActorRef<? extends Result<?>> replyTo() {
      return request.replyTo();
    }
  }

  /**
   * Sums a page of a directory's entries. Needs {@link
   * io.troupe.actors.directory.ClusterFeature#USAGE_REPORTS}.
   *
   * @param afterCookie 0 to start
   */
  record SumDirectory(long inode, long afterCookie, ActorRef<Result<DirectoryUsagePage>> replyTo)
      implements Asked {}

  /**
   * Tells the first partition's node what a client has done since its last report. Needs {@link
   * io.troupe.actors.directory.ClusterFeature#USAGE_REPORTS}.
   *
   * @param holder as in {@link RenewTerm}, like the label
   */
  record ReportActivity(long holder, String label, Load load, ActorRef<Result<Done>> replyTo)
      implements Asked {}

  // ---- delegations

  /**
   * A read that also grants delegations for this partition's items in the reply, if the holder has
   * a delegation lease.
   */
  record Held(long holder, Read read) implements Asked {
    @Override
    public ActorRef<? extends Result<?>> replyTo() {
      return read.replyTo();
    }
  }

  /**
   * Starts or renews a holder's delegation lease, and acknowledges recalls.
   *
   * @param holder identifies one mount in all partitions; not 0
   * @param number increases with each renewal
   * @param session receives the recalls
   * @param most how many delegations the holder can cache
   * @param heard the numbers of the acknowledged {@link DelegationRecall}s
   * @param done the numbers of the completed recalls
   * @param handsOver whether the holder is flushing its write-back queue for a recall
   * @param releasedClaims the holder no longer uses the {@link Claim}s up to this number, and has
   *     flushed all changes that it made under them; 0 for none
   * @param label names the client for {@link ListClients}; may be empty
   */
  record RenewTerm(
      long holder,
      long number,
      ActorRef<SessionEvent> session,
      int most,
      List<Long> heard,
      List<Long> done,
      boolean handsOver,
      ActorRef<Result<DelegationLease>> replyTo,
      @AddedInLaterRelease long releasedClaims,
      @AddedInLaterRelease String label)
      implements Asked {
    public RenewTerm {
      heard = List.copyOf(heard);
      done = List.copyOf(done);
    }
  }

  /**
   * Ends a holder's lease and returns all its delegations, so that no recall waits for it.
   *
   * @param number as in {@link RenewTerm}; the request is ignored after a higher number
   */
  record EndTerm(long holder, long number, ActorRef<Result<Done>> replyTo) implements Asked {
    /**
     * The number with which a process that has replayed the holder's write-back queue releases its
     * exclusive delegations. The lease is left to expire, because the holder's kernel may still
     * have caches.
     */
    public static final long CLAIMS_ONLY = Long.MIN_VALUE;
  }

  /**
   * Requests exclusive delegations for inodes, which for a directory cover all its entries. Another
   * client's access then makes the holder flush first. Only inodes without other holders are
   * granted.
   *
   * @param inodes at most {@link #MAX_CLAIMED}
   * @param number increases with each such request of the holder; 0 from older clients
   */
  record Claim(
      long holder,
      List<Long> inodes,
      ActorRef<Result<ExclusiveDelegationGrant>> replyTo,
      @AddedInLaterRelease long number)
      implements Asked {
    public Claim {
      inodes = List.copyOf(inodes);
    }
  }

  int MAX_CLAIMED = 1_024;

  /**
   * Reserves inode numbers and data placements for future files.
   *
   * @param usesAllowances false if the client is not aware of the volume's quotas, if any
   * @param previous the last number of the client's previous reservation; 0 for none
   * @param grant set by a gate for a restricted key, which may use only numbers reserved with it
   */
  record Reserve(
      ActorRef<Result<ReservedInodeRange>> replyTo,
      @AddedInLaterRelease boolean usesAllowances,
      @AddedInLaterRelease long previous,
      @AddedInLaterRelease String grant)
      implements Asked {
    public Reserve(ActorRef<Result<ReservedInodeRange>> replyTo) {
      this(replyTo, false, 0, "");
    }
  }

  /**
   * Flushes a batch of a holder's write-back queue. The changes are applied in order, exactly once,
   * up to the first conflict. The reply follows the sync. The batch is accepted even on a full
   * disk, and does not wait for the recalls that it causes.
   *
   * @param first the sequence number of the first change; a holder counts from 1 in each partition
   * @param opens the files created by the batch that the session has open
   * @param restriction set by a gate for a restricted key
   * @param closeIncarnation the incarnation of a {@link CloseFiles} that precedes the first attempt
   * @param closeNumber its number
   * @param closes its inodes
   */
  record HandOver(
      long holder,
      long first,
      List<BufferedMetadataChange> changes,
      List<Long> opens,
      ActorRef<SessionEvent> session,
      ActorRef<Result<WriteBackBatchAck>> replyTo,
      @AddedInLaterRelease Optional<WriteBackAuthorizationContext> restriction,
      @AddedInLaterRelease Optional<PartitionServerIncarnation> closeIncarnation,
      @AddedInLaterRelease long closeNumber,
      @AddedInLaterRelease List<Long> closes)
      implements Repeatable {
    public HandOver {
      changes = List.copyOf(changes);
      opens = List.copyOf(opens);
      closes = List.copyOf(closes);
    }

    /** Creates a batch without closes. */
    public HandOver(
        long holder,
        long first,
        List<BufferedMetadataChange> changes,
        List<Long> opens,
        ActorRef<SessionEvent> session,
        ActorRef<Result<WriteBackBatchAck>> replyTo,
        Optional<WriteBackAuthorizationContext> restriction) {
      this(
          holder,
          first,
          changes,
          opens,
          session,
          replyTo,
          restriction,
          Optional.empty(),
          0,
          List.of());
    }
  }

  /**
   * Lists this partition's directories in {@code lost+found} that are not empty. Since protocol 22.
   */
  record ListLostAndFound(ActorRef<Result<List<LostAndFoundDirectory>>> replyTo) implements Asked {}

  /** The maximum number of changes in one {@link HandOver}: a few milliseconds of MRC time. */
  int MAX_HANDED_OVER = 256;

  // ---- change notifications

  /**
   * Polls for change notifications. From the first request on, the partition retains its latest
   * notifications, until no request has come for a week.
   *
   * @param from {@link Notices#next}; 0 for future changes only
   * @param waits whether to wait up to half a second if there are none yet
   */
  record Watch(long from, boolean waits, ActorRef<Result<Notices>> replyTo) implements Asked {}

  // ---- open files

  /**
   * Opens a regular file: like {@link Describe}, and counts an open for the session. If a truncate
   * is pending, the client must complete it before it writes, or reads beyond the new size.
   *
   * @param knowsSpans false from a client before release 0.4
   */
  record OpenFile(
      long inode,
      ActorRef<SessionEvent> session,
      ActorRef<Result<AttributesAndLayout>> replyTo,
      @AddedInLaterRelease boolean knowsSpans)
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
      ActorRef<Result<List<AttributesAndLayout>>> replyTo)
      implements Repeatable {
    /** About a millisecond of MRC time. */
    public static final int MAX = 64;

    public OpenFiles {
      inodes = List.copyOf(inodes);
    }
  }

  /**
   * Releases one open of the session for each occurrence of an inode. Closes may be reported late,
   * which delays the deletion of unlinked files. Retries with the same number apply once. ESTALE if
   * the Volume has restarted.
   *
   * @param number starts at 1; the numbers in flight differ by less than 64
   */
  record CloseFiles(
      PartitionServerIncarnation incarnation,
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
   * Gets the Volume's incarnation and time. Open files are tracked in memory, so a session that
   * sees a new incarnation reports its opens again with {@link Reopen}.
   */
  record GetIncarnation(ActorRef<Result<PartitionServerIncarnation>> replyTo) implements Asked {}

  /**
   * Reports a batch of the session's open files. Each count is raised to at least the reported
   * value. ESTALE if the Volume has restarted.
   *
   * @param round increases with each report; a report is ignored after a higher round
   * @param files at most {@link #MAX_REOPENED}; an inode with a close in flight is reported later
   * @param epoch as in {@link ClaimLocks}
   */
  record Reopen(
      PartitionServerIncarnation incarnation,
      long round,
      ActorRef<SessionEvent> session,
      List<SessionOpenCount> files,
      ActorRef<Result<Done>> replyTo,
      @AddedInLaterRelease long epoch)
      implements Asked {

    public Reopen {
      files = List.copyOf(files);
    }
  }

  /**
   * Starts or renews a durable session, and attaches it to an actor. Its opens and locks from an
   * earlier actor or Volume stay reserved until the client has reported its state. Since protocol
   * 18.
   *
   * @param host set by a client inside a node
   * @param verify files on which the client may have locks; at most {@link #MAX_REOPENED}
   * @param reportedEpoch the epoch in which the client has reported all its opens and locks, or 0
   * @param holder the client's id in {@link RenewTerm}; 0 if it is not given
   * @param label as in {@link RenewTerm}
   */
  record RenewSession(
      UUID id,
      ActorRef<SessionEvent> session,
      Optional<NodeProcess> host,
      List<Long> verify,
      long reportedEpoch,
      ActorRef<Result<SessionLease>> replyTo,
      @AddedInLaterRelease long holder,
      @AddedInLaterRelease String label)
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
   * Lists a page of the clients that hold something in this partition, in the order of their ids.
   * The page after the last is empty. Since protocol 22.
   *
   * @param afterId empty to start
   * @param asksForLocks whether clients that grant a file's locks themselves are asked to leave
   *     that to the MRC, so that a later list shows those locks
   */
  record ListClients(
      String afterId, boolean asksForLocks, ActorRef<Result<List<ClientStatus>>> replyTo)
      implements Asked {}

  /**
   * Ends a client's session and takes back its delegations, as if it had timed out. Replies when
   * that is durable, also if the partition does not know the client. Since protocol 22.
   *
   * @param id see {@link ClientStatus}
   */
  record EvictClient(String id, ActorRef<Result<Done>> replyTo) implements Asked {}

  /**
   * Delegates the management of a file's locks to this session, until its last close of the file.
   * ENOLCK if another session manages them. EAGAIN during the grace period in which other sessions
   * may still report their state.
   *
   * @param shares see {@link SessionOpenCount}
   * @param number as in {@link TellLocks}; earlier reports become void
   * @param epoch {@link SessionLease#epoch}, or 0 without a durable session; EAGAIN if outdated
   */
  record ClaimLocks(
      long inode,
      ActorRef<SessionEvent> session,
      ActorRef<Result<Done>> replyTo,
      @AddedInLaterRelease boolean shares,
      @AddedInLaterRelease long number,
      @AddedInLaterRelease long epoch)
      implements Asked {}

  /**
   * Reports all held and requested locks of a session on a file that other clients also lock. This
   * ends the local lock management of {@link ClaimLocks}. ENOLCK and EAGAIN are as described there;
   * ESTALE if the Volume has restarted.
   *
   * @param number increases with each report of the session, across files; ESTALE after a higher
   *     number
   * @param held at most three times {@link #MAX_LOCKS}, since a grant can split one lock into three
   * @param wishes at most {@link #MAX_LOCKS}
   * @param epoch as in {@link ClaimLocks}
   */
  record TellLocks(
      long inode,
      PartitionServerIncarnation incarnation,
      ActorRef<SessionEvent> session,
      long number,
      List<Lock> held,
      List<FileLockRequest> wishes,
      ActorRef<Result<FileLockReply>> replyTo,
      @AddedInLaterRelease long epoch)
      implements Asked {

    public TellLocks {
      held = List.copyOf(held);
      wishes = List.copyOf(wishes);
    }
  }

  /** Finds the first lock in a file that conflicts with the given one, if any. */
  record FindLock(
      long inode, ActorRef<SessionEvent> session, Lock wanted, ActorRef<Result<List<Lock>>> replyTo)
      implements Asked {}

  /** The maximum number of locks per client on a file that several clients lock. */
  int MAX_LOCKS = 1_000;

  /** The maximum number of files per {@link Reopen}. */
  int MAX_REOPENED = 1_000;

  // ---- changes

  /** A request that a client may retry if it gets no reply. */
  sealed interface Repeatable extends Asked {}

  /** A client's change to the namespace. */
  sealed interface Change extends Repeatable {}

  /**
   * Executes a request at most once; retries get the first reply. EAGAIN means that the outcome is
   * unknown. The client must then retry, preferably after {@link GetIncarnation}, since the attempt
   * may have expired or addressed another incarnation. Any other reply is final, and later attempts
   * have no effect.
   */
  record Once(RequestAttemptContext attempt, Repeatable command) implements Asked {
    @Override
    public ActorRef<? extends Result<?>> replyTo() {
      return command.replyTo();
    }
  }

  /** Replies to a change only when it, and all changes acknowledged before it, are on disk. */
  record Durable(Change change) implements Repeatable {
    @Override
    public ActorRef<? extends Result<?>> replyTo() {
      return change.replyTo();
    }
  }

  /** Replies when all previously acknowledged changes are on disk. */
  record Sync(ActorRef<Result<Done>> replyTo) implements Asked {}

  /**
   * Creates a regular file, or opens the existing one unless {@code exclusive} is set. With {@link
   * Name#NONE} the file is unnamed, and is deleted at its last close unless it has been linked.
   *
   * @param opener the session for which an open is counted, as by {@link OpenFile}
   */
  record CreateFile(
      long parent,
      Name name,
      int mode,
      Caller caller,
      boolean exclusive,
      Optional<ActorRef<SessionEvent>> opener,
      ActorRef<Result<CreateFileReply>> replyTo)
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
   * Creates a symbolic link.
   *
   * @param target 1..4095 bytes
   */
  record MakeSymlink(
      long parent, Name name, byte[] target, Caller caller, ActorRef<Result<Attributes>> replyTo)
      implements Change {}

  /**
   * Gives a file another name, or its first.
   *
   * @param replaces lets the link take the name from a regular file in the same commit. EEXIST if
   *     the name has another inode than expected, and ENOENT if it must exist and does not
   */
  record Link(
      long inode,
      long newParent,
      Name newName,
      ActorRef<Result<Attributes>> replyTo,
      @AddedInLaterRelease Optional<ExpectedInode> replaces)
      implements Change {
    public Link(long inode, long newParent, Name newName, ActorRef<Result<Attributes>> replyTo) {
      this(inode, newParent, newName, replyTo, Optional.empty());
    }
  }

  record Unlink(long parent, Name name, ActorRef<Result<Done>> replyTo) implements Change {}

  /** Removes an empty directory; EEXIST if it is not the expected one, or has changed. */
  record RemoveDirectory(
      long parent,
      Name name,
      ActorRef<Result<Done>> replyTo,
      @AddedInLaterRelease Optional<ExpectedInode> expected)
      implements Change {
    public RemoveDirectory(long parent, Name name, ActorRef<Result<Done>> replyTo) {
      this(parent, name, replyTo, Optional.empty());
    }
  }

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
   * Reports the size of a file after writes. The size applies only if it is larger and has the
   * file's current truncate epoch. The modification time also needs that epoch, since otherwise the
   * truncate came later. EAGAIN for an older epoch while a truncate is pending, because the data
   * may still be discarded.
   *
   * @param clearPrivileges whether the write cleared setuid and setgid
   * @param handsBack whether the report answers a {@link DelegationRecall}; it then waits neither
   *     for other clients nor for a truncate
   * @param setsMark identifies a size mark to set. While the file has it, its OSDs may have a newer
   *     size than the MRC, which asks them if the writer loses its delegation. EAGAIN while the
   *     file has the mark of another client
   * @param removesMark identifies the client's size mark, which this report makes obsolete
   * @param deadHolder in a takeover, the dead holder whose writes this report covers, so that its
   *     mark is obsolete; 0 in other reports
   * @param gaplessFrom the client has written every byte from this offset up to the size. Empty if
   *     the file may have holes anywhere: before a hole is punched, and from a client or in a
   *     cluster older than {@link io.troupe.actors.directory.ProtocolVersions#SAFE_WRITE_BACK}. See
   *     also {@link #NO_GAPS}
   */
  record ReportSize(
      long inode,
      int truncateEpoch,
      long sizeBytes,
      FileTime mtime,
      boolean clearPrivileges,
      ActorRef<Result<Attributes>> replyTo,
      @AddedInLaterRelease boolean handsBack,
      @AddedInLaterRelease Optional<FileTime> setsMark,
      @AddedInLaterRelease Optional<FileTime> removesMark,
      @AddedInLaterRelease long deadHolder,
      @AddedInLaterRelease Optional<Long> gaplessFrom)
      implements Change {
    /** As {@code gaplessFrom}: this or other clients have written every byte below the size. */
    public static final long NO_GAPS = -1;

    public ReportSize(
        long inode,
        int truncateEpoch,
        long sizeBytes,
        FileTime mtime,
        boolean clearPrivileges,
        ActorRef<Result<Attributes>> replyTo,
        boolean forRecall,
        Optional<Long> gaplessFrom) {
      this(
          inode,
          truncateEpoch,
          sizeBytes,
          mtime,
          clearPrivileges,
          replyTo,
          forRecall,
          Optional.empty(),
          Optional.empty(),
          0,
          gaplessFrom);
    }
  }

  /**
   * Sets an extended attribute. ERANGE unless the name has 1..255 bytes, E2BIG for a value above 64
   * KiB, and ENOSPC if the inode would have more than 256 attributes or 256 KiB of names and
   * values.
   */
  record SetXattr(
      long inode, Name name, byte[] value, XattrMode mode, ActorRef<Result<Done>> replyTo)
      implements Change {}

  record RemoveXattr(long inode, Name name, ActorRef<Result<Done>> replyTo) implements Change {}

  /**
   * Blocks further creates in an empty volume that is about to be removed. It is sent to the
   * partition with the root directory; ENOTEMPTY if that has entries.
   */
  record Retire(ActorRef<Result<Done>> replyTo) implements Change {}

  /** A change of one {@link io.troupe.actors.trash.TrashEntry}; ENOENT if that does not exist. */
  sealed interface TrashChange extends Change {
    long directory();

    long removedMicros();

    long inode();
  }

  /** Gives the entry's inode a name in the same directory again; EEXIST if the name is in use. */
  record Restore(
      long directory,
      long removedMicros,
      long inode,
      Name name,
      ActorRef<Result<Attributes>> replyTo)
      implements TrashChange {}

  /** Deletes the entry, and its inode unless that has a name. */
  record PurgeTrash(long directory, long removedMicros, long inode, ActorRef<Result<Done>> replyTo)
      implements TrashChange {}

  // ---- from File entities

  /**
   * The first phase of a truncate, from the File entity: increments the truncate epoch, sets the
   * size, and marks the truncate as pending on the OSDs. It replaces an earlier pending truncate,
   * and discards at least as much.
   *
   * @param session the truncating session, if it has the file open
   * @param writtenBytes the end of that session's writes
   * @param repeats only return the result of an earlier attempt, without starting the truncate;
   *     EAGAIN if there was none
   * @param gaplessFrom see {@link io.troupe.actors.file.FileCommand.Truncate}
   * @param unusedFromObject if not 0, the layout is {@linkplain ReplicaLocationList#shortened
   *     shortened} there; EAGAIN if the file or a snapshot has that object
   */
  record BeginTruncate(
      long inode,
      long sizeBytes,
      Optional<ActorRef<SessionEvent>> session,
      long writtenBytes,
      ActorRef<Result<AttributesAndLayout>> replyTo,
      @AddedInLaterRelease boolean repeats,
      @AddedInLaterRelease Optional<Long> gaplessFrom,
      @AddedInLaterRelease int gaplessEpoch,
      @AddedInLaterRelease long unusedFromObject)
      implements Repeatable {}

  /** The first step of {@link io.troupe.actors.file.FileCommand.Grow}. It recalls no delegation. */
  record GetGrowthLimits(long inode, boolean releases, ActorRef<Result<LayoutGrowthLimits>> replyTo)
      implements Asked {}

  /** Stores the next version of a layout; EAGAIN if it violates the file's present limits. */
  record SetLayout(
      long inode,
      ReplicaLocationList layout,
      int truncateEpoch,
      boolean releases,
      ActorRef<Result<ReplicaLocationList>> replyTo)
      implements Asked {}

  /** The second phase: clears the pending mark after all OSDs have truncated. */
  record EndTruncate(long inode, int truncateEpoch, ActorRef<Result<Attributes>> replyTo)
      implements Asked {}

  /**
   * Records that an OSD's part of a file has migrated to another OSD. Idempotent; sent by the File
   * entity. ENOENT if the file is deleted. EAGAIN while the data is being deleted at that OSD, or
   * if the request is from an earlier view.
   *
   * @param view the xloc set's version from before the OSD was asked, so that a delayed request has
   *     no effect after the data has moved back
   */
  record Relocate(
      long inode,
      int view,
      OsdId from,
      OsdId to,
      ActorRef<Result<FileLocationUpdateAck>> replyTo,
      @AddedInLaterRelease List<PartSplit> splits)
      implements Asked {}

  /**
   * Scans for a few milliseconds for files that are placed on an OSD, with or without data.
   *
   * @param afterInode {@link FileScanPage#lastLooked}; 0 to start
   */
  record FindFiles(OsdId osd, long afterInode, ActorRef<Result<FileScanPage>> replyTo)
      implements Asked {}

  /**
   * Scans this partition for a few milliseconds for a name of an inode. For a directory of this
   * partition, the first reply names its parent.
   *
   * @param directory {@link InodeNameLookupResult#directory}; 0 to start
   * @param cookie {@link InodeNameLookupResult#cookie}
   */
  record FindName(
      long inode, long directory, long cookie, ActorRef<Result<InodeNameLookupResult>> replyTo)
      implements Asked {}

  /** Obsolete since the Volume counts all opens; keeps its serialization id. */
  record ReleaseOrphan(long inode, ActorRef<Result<Done>> replyTo) implements Asked {}

  // ---- between the partitions of a volume

  /** A message of a cross-partition transaction (two-phase commit). */
  sealed interface Across extends Asked {}

  /**
   * Walks up from a directory to the target, the root or another partition, unless another
   * transaction is moving a directory on the path. EAGAIN if one of them no longer exists.
   */
  record Climb(
      TransactionId transaction,
      long directory,
      long lookedFor,
      ActorRef<Result<AncestorWalkResult>> replyTo)
      implements Across {}

  /**
   * Prepares a participant's operations, which lock the affected items until {@link Conclude}.
   * ESTALE if the state is not what they expect. A retry gets the same reply.
   */
  record Prepare(
      TransactionId transaction,
      List<TransactionParticipantOperation> shares,
      ActorRef<Result<PrepareVote>> replyTo,
      @AddedInLaterRelease long holder)
      implements Across {

    public Prepare {
      shares = List.copyOf(shares);
    }
  }

  /**
   * Commits or aborts a transaction. Idempotent.
   *
   * @param ticket the ticket of the participant's vote, for a commit
   * @param holder see {@link RequestAttemptContext#holder}
   */
  record Conclude(
      TransactionId transaction,
      long ticket,
      boolean carryOut,
      ActorRef<Result<Done>> replyTo,
      @AddedInLaterRelease long holder)
      implements Across {}

  /**
   * A prepared participant's request for the coordinator's decision; true means commit. EAGAIN
   * while it is undecided.
   */
  record GetVerdict(TransactionId transaction, long ticket, ActorRef<Result<Boolean>> replyTo)
      implements Across {}

  /** Messages of the entity to itself; they never leave its node. */
  non-sealed interface Local extends VolumeCommand {}
}
