/** The client's session: its leases with the partitions, and the actor that receives its events. */
@NullMarked
package io.troupe.gateway.session;

import org.jspecify.annotations.NullMarked;
