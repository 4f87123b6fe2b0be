package io.troupe.mrc.journal;

import io.troupe.actors.schema.KryoSerializable;
import io.troupe.lsm.pekko.Essential;

/** The committer's persistent state, which is empty because all its effects are in the records. */
public record MetadataCommitterEmptyState() implements KryoSerializable, Essential {}
