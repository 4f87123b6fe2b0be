/**
 * A volume's namespace as records, and the operations on it, without Pekko, clock or I/O. Start
 * with {@link io.troupe.mrc.namespace.NamespaceReader}; the {@code *Codec} classes describe the
 * formats.
 */
@NullMarked
package io.troupe.mrc.namespace;

import org.jspecify.annotations.NullMarked;
