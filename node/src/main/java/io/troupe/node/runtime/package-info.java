/** A running node: its data directory, its roles, and the order of startup and shutdown. */
@NullMarked
package io.troupe.node.runtime;

import org.jspecify.annotations.NullMarked;
