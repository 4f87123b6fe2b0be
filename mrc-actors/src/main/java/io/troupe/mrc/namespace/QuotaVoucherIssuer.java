package io.troupe.mrc.namespace;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.FileTime;
import io.troupe.actors.quota.Amount;
import io.troupe.actors.quota.InodeQuotaOwnership;
import io.troupe.actors.quota.WriteQuotaVoucher;
import io.troupe.actors.volume.BufferedMetadataChange;
import io.troupe.actors.volume.VolumeCommand;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Reserves quota for writers. A voucher counts as consumed until the file has grown into it or the
 * writer returns it.
 */
public final class QuotaVoucherIssuer {
  /** A live writer returns a voucher within seconds. */
  private static final Duration EXPIRY = Duration.ofMinutes(10);

  private static final long MAX_SURPLUS_BYTES = 64 << 20;

  /** A writer's surplus is at most the remaining quota divided by this. */
  private static final int SURPLUS_DIVISOR = 4;

  /** The limit per file. Further writers wait. */
  private static final int MAX_WRITERS = 256;

  private final PartitionMetadataWriter tables;
  private final QuotaAccounting quotaAccounting;
  private final FileTime now;

  QuotaVoucherIssuer(PartitionMetadataWriter tables, FileTime now) {
    this.tables = tables;
    this.quotaAccounting = tables.accounts();
    this.now = now;
  }

  /** Returns the file if its quotas allow that length. */
  private Result<Attributes> checkQuota(long inode, long maxSizeBytes) {
    Result<InodeRecord> found = NamespaceReader.existing(tables, inode);
    if (!(found instanceof Result.Ok<InodeRecord>(InodeRecord r))) {
      return NamespaceReader.failure(found);
    }
    Attributes file = r.attributes();
    if (!file.isRegular() || maxSizeBytes < 0 || maxSizeBytes > Attributes.MAX_SIZE_BYTES) {
      return Result.failed(
          Errno.EINVAL,
          "cannot reserve "
              + maxSizeBytes
              + " bytes of quota for inode "
              + file.inode()
              + ": not a regular file, or an invalid size");
    }
    Optional<Result.Failed<Done>> quotaError = quotaAccounting.checkGrowth(file, maxSizeBytes);
    return quotaError.isPresent() ? quotaError.get().as() : Result.ok(file);
  }

  /** See {@link VolumeCommand.Vouch#preallocates}. */
  public Result<WriteQuotaVoucher> preallocate(long inode, long lengthBytes) {
    Result<Attributes> found = checkQuota(inode, lengthBytes);
    if (!(found instanceof Result.Ok<Attributes>(Attributes file))) {
      return NamespaceReader.failure(found);
    }
    if (quotaAccounting.isCounted(inode)) {
      quotaAccounting.preallocate(file, lengthBytes);
    }
    return Result.ok(new WriteQuotaVoucher(file.truncateEpoch(), lengthBytes));
  }

  /** See {@link VolumeCommand.Vouch}. */
  public Result<WriteQuotaVoucher> issue(
      VolumeCommand.Writer writer, long maxSizeBytes, long spareBytes) {
    Result<Attributes> found = checkQuota(writer.inode(), maxSizeBytes);
    if (!(found instanceof Result.Ok<Attributes>(Attributes file))) {
      return NamespaceReader.failure(found);
    }
    long left =
        quotaAccounting.availableBytes(file)
            - Math.max(0, maxSizeBytes - quotaAccounting.coveredBytes(file));
    long reach =
        maxSizeBytes
            + Math.max(
                0, Math.min(Math.min(spareBytes, MAX_SURPLUS_BYTES), left / SURPLUS_DIVISOR));
    return replace(file, writer, reach)
        ? Result.ok(new WriteQuotaVoucher(file.truncateEpoch(), Math.max(reach, file.sizeBytes())))
        : Result.failed(
            Errno.EAGAIN,
            "the request to reserve quota is outdated, or the file has too many writers");
  }

  /** Records a voucher that a mount has drawn from its allowance. */
  Result<Done> record(BufferedMetadataChange.Vouch c, QuotaCharger charge) {
    Optional<Attributes> file =
        tables.inode(c.writer().inode()).map(InodeRecord::attributes).filter(Attributes::isRegular);
    if (file.isEmpty() || c.reachBytes() < 0 || c.reachBytes() > Attributes.MAX_SIZE_BYTES) {
      return Result.failed(
          Errno.EINVAL,
          "cannot reserve quota for inode "
              + c.writer().inode()
              + ": not a regular file, or an invalid size");
    }
    Amount more =
        Amount.ofBytes(Math.max(0, c.reachBytes() - quotaAccounting.coveredBytes(file.get())));
    Optional<Result.Failed<Done>> quotaError =
        charge.tryCharge(InodeQuotaOwnership.of(file.get()), more);
    if (quotaError.isPresent()) {
      return quotaError.get();
    }
    replace(file.get(), c.writer(), c.reachBytes());
    return NamespaceReader.done();
  }

  /** Whether the file has any vouchers. */
  public boolean exist(long inode) {
    return !quotaAccounting.records().vouchers(inode).isEmpty();
  }

  /** See {@link VolumeCommand.ReturnVoucher}. */
  public Result<Done> release(VolumeCommand.Writer writer, long maxSizeBytes) {
    tables
        .inode(writer.inode())
        .ifPresent(
            r ->
                quotaAccounting.records().vouchers(writer.inode()).stream()
                    .filter(v -> v.writer() == writer.id())
                    .findAny()
                    .ifPresent(
                        v ->
                            replace(
                                r.attributes(), writer, Math.min(v.maxSizeBytes(), maxSizeBytes))));
    return NamespaceReader.done();
  }

  private boolean replace(Attributes file, VolumeCommand.Writer writer, long reach) {
    if (!quotaAccounting.isCounted(file.inode())) {
      return true;
    }
    List<QuotaRecordReader.VoucherRecord> all =
        new ArrayList<>(quotaAccounting.records().vouchers(file.inode()));
    all.removeIf(v -> v.writer() == writer.id() && v.number() <= writer.number());
    if (all.size() >= MAX_WRITERS || all.stream().anyMatch(v -> v.writer() == writer.id())) {
      return false;
    }
    all.add(
        new QuotaRecordReader.VoucherRecord(writer.id(), writer.number(), now.seconds(), reach));
    quotaAccounting.setVouchers(file, all);
    return true;
  }

  /** Expires the vouchers of a file's dead writers, and returns whether any voucher is left. */
  public boolean sweep(long inode, boolean mayBeOpen) {

    List<QuotaRecordReader.VoucherRecord> left =
        quotaAccounting.records().vouchers(inode).stream()
            .filter(v -> mayBeOpen && now.seconds() - v.second() < EXPIRY.toSeconds())
            .toList();
    tables.inode(inode).ifPresent(r -> quotaAccounting.setVouchers(r.attributes(), left));
    return !left.isEmpty();
  }
}
