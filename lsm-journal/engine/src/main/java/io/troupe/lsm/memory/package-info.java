/**
 * Off-heap memory. The JVM has one limit for it, of which each store gets a share. Start at {@link
 * io.troupe.lsm.memory.LsmNativeMemoryBudget}.
 */
@NullMarked
package io.troupe.lsm.memory;

import org.jspecify.annotations.NullMarked;
