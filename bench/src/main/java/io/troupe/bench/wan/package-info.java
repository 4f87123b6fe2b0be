/**
 * {@code bench wan}: measures Troupe across a simulated wide-area network. Each site is a network
 * namespace with a TUN device, and {@link io.troupe.bench.wan.DelayLine} carries the packets
 * between the devices. Start at {@link io.troupe.bench.wan.WanBench}.
 */
@NullMarked
package io.troupe.bench.wan;

import org.jspecify.annotations.NullMarked;
