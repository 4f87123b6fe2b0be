package io.troupe.mrc.namespace;

import io.troupe.actors.delegation.Deferred;
import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.FileTime;
import io.troupe.actors.quota.Amount;
import io.troupe.actors.quota.QuotaScope;
import io.troupe.actors.quota.Voucher;
import io.troupe.actors.volume.VolumeCommand;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Reserves quota for writers. A voucher counts as consumed until the file has grown into it or the
 * writer returns it.
 */
public final class Vouchers {
  /** A live writer returns a voucher within seconds. */
  private static final Duration FORGOTTEN = Duration.ofMinutes(10);

  private static final long MOST_SPARE_BYTES = 64 << 20;

  /** A writer's surplus is at most the remaining quota divided by this. */
  private static final int SPARE_PART = 4;

  /** The limit per file. Further writers wait. */
  private static final int MOST_WRITERS = 256;

  private final TreeChange tree;
  private final Accounts accounts;
  private final FileTime now;

  Vouchers(TreeChange tree, FileTime now) {
    this.tree = tree;
    this.accounts = tree.accounts();
    this.now = now;
  }

  /** Returns the file if its quotas allow that length. */
  private Result<Attributes> withRoom(long inode, long reachBytes) {
    Result<InodeRecord> found = Namespace.existing(tree, inode);
    if (!(found instanceof Result.Ok<InodeRecord>(InodeRecord r))) {
      return Namespace.failure(found);
    }
    Attributes file = r.attributes();
    if (!file.isRegular() || reachBytes < 0 || reachBytes > Attributes.MAX_SIZE_BYTES) {
      return Result.failed(
          Errno.EINVAL, "inode " + file.inode() + " cannot have " + reachBytes + " bytes");
    }
    Optional<Result.Failed<Done>> lack = accounts.refusalToReach(file, reachBytes);
    return lack.isPresent() ? lack.get().as() : Result.ok(file);
  }

  /** See {@link VolumeCommand.Vouch#preallocates}. */
  public Result<Voucher> preallocate(long inode, long lengthBytes) {
    Result<Attributes> found = withRoom(inode, lengthBytes);
    if (!(found instanceof Result.Ok<Attributes>(Attributes file))) {
      return Namespace.failure(found);
    }
    if (accounts.counts(inode)) {
      accounts.preallocate(file, lengthBytes);
    }
    return Result.ok(new Voucher(file.truncateEpoch(), lengthBytes));
  }

  /** See {@link VolumeCommand.Vouch}. */
  public Result<Voucher> vouch(VolumeCommand.Writer writer, long reachBytes, long spareBytes) {
    Result<Attributes> found = withRoom(writer.inode(), reachBytes);
    if (!(found instanceof Result.Ok<Attributes>(Attributes file))) {
      return Namespace.failure(found);
    }
    long left = accounts.roomBytes(file) - Math.max(0, reachBytes - accounts.reach(file));
    long reach =
        reachBytes
            + Math.max(0, Math.min(Math.min(spareBytes, MOST_SPARE_BYTES), left / SPARE_PART));
    return replace(file, writer, reach)
        ? Result.ok(new Voucher(file.truncateEpoch(), Math.max(reach, file.sizeBytes())))
        : Result.failed(
            Errno.EAGAIN, "the voucher request is outdated, or the file has too many writers");
  }

  /** Records a voucher that a mount has drawn from its allowance. */
  Result<Done> record(Deferred.Vouch c, Charge charge) {
    Optional<Attributes> file =
        tree.inode(c.writer().inode()).map(InodeRecord::attributes).filter(Attributes::isRegular);
    if (file.isEmpty() || c.reachBytes() < 0 || c.reachBytes() > Attributes.MAX_SIZE_BYTES) {
      return Result.failed(
          Errno.EINVAL, "inode " + c.writer().inode() + " cannot have that voucher");
    }
    Amount more = Amount.ofBytes(Math.max(0, c.reachBytes() - accounts.reach(file.get())));
    Optional<Result.Failed<Done>> lack = charge.refusal(QuotaScope.of(file.get()), more);
    if (lack.isPresent()) {
      return lack.get();
    }
    replace(file.get(), c.writer(), c.reachBytes());
    return Namespace.done();
  }

  /** Whether the file has any vouchers. */
  public boolean exist(long inode) {
    return !accounts.records().vouchers(inode).isEmpty();
  }

  /** See {@link VolumeCommand.ReturnVoucher}. */
  public Result<Done> giveBack(VolumeCommand.Writer writer, long reachBytes) {
    tree.inode(writer.inode())
        .ifPresent(
            r ->
                accounts.records().vouchers(writer.inode()).stream()
                    .filter(v -> v.writer() == writer.id())
                    .findAny()
                    .ifPresent(
                        v ->
                            replace(r.attributes(), writer, Math.min(v.reachBytes(), reachBytes))));
    return Namespace.done();
  }

  private boolean replace(Attributes file, VolumeCommand.Writer writer, long reach) {
    if (!accounts.counts(file.inode())) {
      return true;
    }
    List<QuotaRecords.Vouched> all = new ArrayList<>(accounts.records().vouchers(file.inode()));
    all.removeIf(v -> v.writer() == writer.id() && v.number() <= writer.number());
    if (all.size() >= MOST_WRITERS || all.stream().anyMatch(v -> v.writer() == writer.id())) {
      return false;
    }
    all.add(new QuotaRecords.Vouched(writer.id(), writer.number(), now.seconds(), reach));
    accounts.vouch(file, all);
    return true;
  }

  /** Expires the vouchers of a file's dead writers, and returns whether any voucher is left. */
  public boolean sweep(long inode, boolean mayBeOpen) {
    boolean isUsed = mayBeOpen || tree.isHanded(inode);
    List<QuotaRecords.Vouched> left =
        accounts.records().vouchers(inode).stream()
            .filter(v -> isUsed && now.seconds() - v.second() < FORGOTTEN.toSeconds())
            .toList();
    tree.inode(inode).ifPresent(r -> accounts.vouch(r.attributes(), left));
    return !left.isEmpty();
  }
}
