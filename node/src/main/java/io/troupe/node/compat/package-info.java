/** Replaces the mount process of release 0.2, which cannot hand its mount over. */
@NullMarked
package io.troupe.node.compat;

import org.jspecify.annotations.NullMarked;
