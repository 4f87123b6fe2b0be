/** The public Java client API. Start with {@link io.troupe.gateway.client.TroupeClient}. */
@NullMarked
package io.troupe.gateway.client;

import org.jspecify.annotations.NullMarked;
