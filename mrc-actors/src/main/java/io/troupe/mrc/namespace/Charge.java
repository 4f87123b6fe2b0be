package io.troupe.mrc.namespace;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Result;
import io.troupe.actors.quota.Amount;
import io.troupe.actors.quota.QuotaScope;
import java.util.Optional;

/** The quota stage of a change: takes the room from an allowance, or checks that there is room. */
interface Charge {
  /** Empty if the change may take so much more. */
  Optional<Result.Failed<Done>> refusal(QuotaScope scope, Amount wanted);
}
