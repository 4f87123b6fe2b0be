/**
 * Marks the types and record components that are sent or stored. The messages depend on this
 * package, and the serializer in {@code actors.serialization} depends on the messages.
 */
@NullMarked
package io.troupe.actors.schema;

import org.jspecify.annotations.NullMarked;
