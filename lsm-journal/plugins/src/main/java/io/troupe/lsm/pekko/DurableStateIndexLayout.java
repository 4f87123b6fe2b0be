package io.troupe.lsm.pekko;

import io.troupe.lsm.Index;
import io.troupe.lsm.Store;

/**
 * The durable state store's indices. {@link PersistenceKeyCodec} defines the key encodings.
 *
 * <pre>
 *   index       key               value
 *   state       persistence id    the state, see DurableStateFormat
 *   state.log   ordinal           slice (u16), persistence id: of its newest change only
 *   state.tags  tag, ordinal      persistence id, likewise
 * </pre>
 *
 * <p>The last two are written only if {@code lsm-journal.query-index} is on.
 */
record DurableStateIndexLayout(Index states, Index log, Index tags) {
  static final String STATES = "state";

  static DurableStateIndexLayout of(Store store) {
    return new DurableStateIndexLayout(
        store.index(STATES), store.index("state.log"), store.index("state.tags"));
  }
}
