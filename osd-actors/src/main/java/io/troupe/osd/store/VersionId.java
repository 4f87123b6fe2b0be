package io.troupe.osd.store;

/** Names the {@link PreservedVersion} of one of a file's objects. */
public record VersionId(long object, int snapshot) {}
