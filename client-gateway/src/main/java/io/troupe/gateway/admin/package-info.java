/**
 * The requests of administrative commands that are no part of the public client. Start at {@link
 * io.troupe.gateway.admin.VolumeAdmin}.
 */
@NullMarked
package io.troupe.gateway.admin;

import org.jspecify.annotations.NullMarked;
