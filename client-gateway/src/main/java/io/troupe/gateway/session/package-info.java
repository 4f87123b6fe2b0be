/** The client's session: its leases with the partitions. */
@NullMarked
package io.troupe.gateway.session;

import org.jspecify.annotations.NullMarked;
