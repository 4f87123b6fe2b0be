/**
 * Offline tools for a store that no process has open: verify, repair, dump and statistics. They
 * bypass the engine, so they also work on a store that fails to open. Start at {@link
 * io.troupe.lsm.tool.Verify}.
 */
@NullMarked
package io.troupe.lsm.tool;

import org.jspecify.annotations.NullMarked;
