package io.troupe.mrc.namespace;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.FileTime;
import io.troupe.actors.quota.Amount;
import io.troupe.actors.quota.InodeQuotaOwnership;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.mrc.namespace.QuotaRecordReader.Allowance;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;

/**
 * Quota that is set aside for the deferred changes of mounts. An allowance counts as taken in all
 * accounts of its scope until changes use it or its holder returns it, so a mount can create files
 * and issue vouchers without asking, and the limits still hold.
 */
public final class WriteBackQuotaReserver {
  /** A holder returns an allowance after a second, unless the holder is dead or cut off. */
  private static final Duration EXPIRY = Duration.ofMinutes(10);

  /** An allowance takes at most the remaining quota divided by this. */
  private static final int SHARE_DIVISOR = 4;

  private static final Amount MAX_AMOUNT = new Amount(64 << 20, 4_096);
  private static final int MAX_PER_HOLDER = 256;

  private final QuotaAccounting quotaAccounting;
  private final UncommittedRecordOverlay overlay;
  private final FileTime now;

  WriteBackQuotaReserver(
      QuotaAccounting quotaAccounting, UncommittedRecordOverlay overlay, FileTime now) {
    this.quotaAccounting = quotaAccounting;
    this.overlay = overlay;
    this.now = now;
  }

  /** See {@link VolumeCommand.Allow}. */
  public Result<Amount> grant(VolumeCommand.Allow c) {
    Amount wanted = c.wanted();
    if (c.number() <= 0
        || !wanted.atLeast(Amount.NONE).atMost(MAX_AMOUNT).equals(wanted)
        || c.scope().trees().size() > Attributes.MAX_TREES) {
      return Result.failed(
          Errno.EINVAL,
          "invalid request to reserve quota: number " + c.number() + ", amount " + wanted);
    }
    List<Allowance> held = quotaAccounting.records().allowances(c.holder());
    if (held.stream().anyMatch(a -> a.number() == c.number())) {
      return Result.ok(wanted);
    }
    Amount headroom = new Amount(SHARE_DIVISOR * wanted.bytes(), SHARE_DIVISOR * wanted.files());
    if (!quotaAccounting.isEnabled()
        || held.size() >= MAX_PER_HOLDER
        || quotaAccounting.checkQuota(c.scope().accounts(), headroom).isPresent()) {
      return Result.ok(Amount.NONE);
    }
    store(new Allowance(c.holder(), c.number(), now.seconds(), c.scope(), wanted), wanted);
    return Result.ok(wanted);
  }

  /** See {@link VolumeCommand.ReturnAllowances}. */
  public Result<Done> release(long holder, long upTo) {
    if (quotaAccounting.isEnabled()) {
      quotaAccounting.records().allowances(holder).stream()
          .filter(a -> a.number() <= upTo)
          .forEach(a -> reduce(a, a.left()));
    }
    return NamespaceReader.done();
  }

  /** Frees the allowances of holders that are gone; returns whether any allowance is left. */
  public boolean sweep() {
    List<Allowance> all = quotaAccounting.records().allowances();
    List<Allowance> old =
        all.stream().filter(a -> now.seconds() - a.second() >= EXPIRY.toSeconds()).toList();
    old.forEach(a -> reduce(a, a.left()));
    return old.size() < all.size();
  }

  private void reduce(Allowance allowance, Amount by) {
    store(allowance.less(by), Amount.NONE.minus(by));
  }

  private void store(Allowance allowance, Amount change) {
    byte[] key = quotaAccounting.records().allowanceKey(allowance.holder(), allowance.number());
    if (allowance.left().isNone()) {
      overlay.delete(MetadataTableId.QUOTA, key);
    } else {
      overlay.put(MetadataTableId.QUOTA, key, QuotaRecordReader.encode(allowance));
    }
    allowance
        .scope()
        .accounts()
        .forEach(account -> quotaAccounting.change(account, b -> b.plusUsage(Amount.NONE, change)));
  }

  /**
   * Charges the changes of one batch.
   *
   * @param isStrict whether a change that no allowance covers is refused when it exceeds a limit
   */
  AllowanceCharger charger(long holder, boolean isStrict) {
    return new AllowanceCharger(
        quotaAccounting.isEnabled() ? quotaAccounting.records().allowances(holder) : List.of(),
        isStrict);
  }

  /** Draws on a holder's allowances in memory; {@link #flush} writes the records. */
  final class AllowanceCharger implements QuotaCharger {
    private final List<Allowance> stored;
    private final List<Amount> drawn;
    private final boolean isStrict;

    private AllowanceCharger(List<Allowance> allowances, boolean isStrict) {
      this.stored = new ArrayList<>(allowances);
      this.drawn = new ArrayList<>(Collections.nCopies(allowances.size(), Amount.NONE));
      this.isStrict = isStrict;
    }

    @Override
    public Optional<Result.Failed<Done>> tryCharge(InodeQuotaOwnership scope, Amount wanted) {
      if (!quotaAccounting.isEnabled() || draw(scope, wanted).isNone()) {
        return Optional.empty();
      }
      flush();
      if (isStrict) {
        return quotaAccounting.checkQuota(scope.accounts(), wanted);
      }
      // The mount has reported success, before the first quota was set or a long outage.
      quotaAccounting.overdraw(scope.accounts(), wanted);
      return Optional.empty();
    }

    /** Oldest first, in the order in which they are returned. Returns what is not covered. */
    private Amount draw(InodeQuotaOwnership scope, Amount wanted) {
      Amount missing = wanted;
      for (int i = 0; i < stored.size() && !missing.isNone(); i++) {
        if (stored.get(i).scope().equals(scope)) {
          Amount part = missing.atMost(stored.get(i).left().minus(drawn.get(i)));
          drawn.set(i, drawn.get(i).plus(part));
          missing = missing.minus(part);
        }
      }
      return missing;
    }

    void flush() {
      for (int i = 0; i < stored.size(); i++) {
        if (!drawn.get(i).isNone()) {
          reduce(stored.get(i), drawn.get(i));
          stored.set(i, stored.get(i).less(drawn.set(i, Amount.NONE)));
        }
      }
    }
  }
}
