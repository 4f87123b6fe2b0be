package io.troupe.mrc.namespace;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Result;
import io.troupe.actors.quota.Amount;
import io.troupe.actors.quota.InodeQuotaOwnership;
import java.util.Optional;

/** The quota stage of a change: draws on an allowance, or checks the remaining quota. */
interface QuotaCharger {
  /** Returns an error unless the change may consume this amount. */
  Optional<Result.Failed<Done>> tryCharge(InodeQuotaOwnership scope, Amount wanted);
}
