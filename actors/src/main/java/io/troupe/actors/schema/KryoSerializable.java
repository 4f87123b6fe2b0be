package io.troupe.actors.schema;

/** Binds a type to {@code KryoSerializer} if it is not part of one of this module's protocols. */
public interface KryoSerializable {}
