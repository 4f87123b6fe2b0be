/**
 * How a mount outlives its process. A {@link io.troupe.fuse.estate.Keeper} has the descriptors of
 * the mount open, too, and becomes its next process; what that has to know lies in memory that both
 * have, the {@link io.troupe.fuse.estate.Estate}. Everything is noted there before the kernel is
 * answered, and the kernel sends again what was not.
 */
@NullMarked
package io.troupe.fuse.estate;

import org.jspecify.annotations.NullMarked;
