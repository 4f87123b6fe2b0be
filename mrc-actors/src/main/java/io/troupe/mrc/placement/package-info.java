/** Placement policies, which choose the OSDs of a new file and the partition of a new directory. */
@NullMarked
package io.troupe.mrc.placement;

import org.jspecify.annotations.NullMarked;
