package io.troupe.actors.replica;

/** A byte range of a segment. */
public record ByteRange(long offset, long length) {}
