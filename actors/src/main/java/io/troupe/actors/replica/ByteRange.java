package io.troupe.actors.replica;

/** So many bytes of a segment from an offset on. */
public record ByteRange(long offset, long length) {}
