/**
 * Changes that a mount answers by itself. While it makes many in a row, it claims the directories
 * and files that nobody else holds, tells from what it knows what each change comes to ({@link
 * io.troupe.gateway.delegation.Forecast}), notes it in a file that outlives its process, and hands
 * them over in their order, many at a time. Whatever else it asks an MRC waits for those that it
 * depends on. Start at {@link io.troupe.gateway.backlog.ChangeCalls}.
 */
@NullMarked
package io.troupe.gateway.backlog;

import org.jspecify.annotations.NullMarked;
