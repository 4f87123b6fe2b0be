package io.troupe.actors.fs;

import io.troupe.actors.id.OsdId;

/**
 * A further target of a migration. It gets the source's objects from this one up to the next split,
 * and becomes a new column of the layout.
 */
public record PartSplit(long firstObject, OsdId part) {}
