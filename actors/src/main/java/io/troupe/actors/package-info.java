/** Ids, value types and messages that all roles share. */
@NullMarked
package io.troupe.actors;

import org.jspecify.annotations.NullMarked;
