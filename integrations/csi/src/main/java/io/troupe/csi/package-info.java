/**
 * The driver for the Container Storage Interface (CSI). A claim, which CSI calls a volume, is a
 * directory with a quota in a Troupe volume. The driver keeps no state and serves no mount, so its
 * restart affects no pod. Start at {@link io.troupe.csi.CsiServer}.
 */
@NullMarked
package io.troupe.csi;

import org.jspecify.annotations.NullMarked;
