/**
 * A cluster's own certificate authority. Nodes with role dir have its secret, and each an {@link
 * io.troupe.node.keys.Office} that issues keys; all nodes keep the {@link
 * io.troupe.node.keys.Ledger} of those that were issued and withdrawn. People who log in get theirs
 * at its {@link io.troupe.node.keys.LoginDesk}.
 */
@NullMarked
package io.troupe.node.keys;

import org.jspecify.annotations.NullMarked;
