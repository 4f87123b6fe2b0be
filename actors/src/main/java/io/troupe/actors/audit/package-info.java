/**
 * The entries of a volume's audit log, which {@code mrc.namespace.AuditLog} keeps with each
 * partition.
 */
@NullMarked
package io.troupe.actors.audit;

import org.jspecify.annotations.NullMarked;
