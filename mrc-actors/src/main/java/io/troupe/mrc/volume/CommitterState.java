package io.troupe.mrc.volume;

import io.troupe.actors.serialization.KryoSerializable;
import io.troupe.lsm.pekko.Essential;

/** The committer's persistent state, which is empty because all its effects are in the records. */
public record CommitterState() implements KryoSerializable, Essential {}
