/**
 * File system value types: names as bytes, attributes, striping policies, replicas and xloc sets.
 * They have no identity, and no behaviour beyond their own arithmetic.
 */
@NullMarked
package io.troupe.actors.fs;

import org.jspecify.annotations.NullMarked;
