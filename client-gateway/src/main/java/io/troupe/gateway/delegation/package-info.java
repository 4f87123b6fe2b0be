/**
 * What a mount may answer without asking, and for how long. {@link
 * io.troupe.gateway.delegation.HeldCache} is the pure core: it learns from questions and answers
 * that pass, and forgets what is recalled. {@link io.troupe.gateway.delegation.Holder} keeps the
 * terms and answers recalls; the kernel stands behind it as an {@link
 * io.troupe.gateway.delegation.OuterCache}.
 */
@NullMarked
package io.troupe.gateway.delegation;

import org.jspecify.annotations.NullMarked;
