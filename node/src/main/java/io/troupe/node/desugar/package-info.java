/**
 * A build step that replaces {@code invokedynamic} in the node's jar with plain calls. It is not
 * part of the running program.
 *
 * <p>Lambdas, record methods and pattern switches are fast only after the optimizing compiler has
 * inlined their method handles. Until then each capturing lambda costs a call into the JVM, and the
 * handles themselves have to be generated and compiled. Most of a request's path stays in that
 * state for the first minutes of a process. The AOT cache holds no serializable lambdas, so a node
 * would also generate a thousand of Pekko's and Scala's at every start. For that cache, the step
 * also upgrades picocli's class files. It gives each record a factory method for the serializer,
 * and removes the comments from the default settings. Start reading at {@link
 * io.troupe.node.desugar.BytecodeDesugarer}.
 */
@NullMarked
package io.troupe.node.desugar;

import org.jspecify.annotations.NullMarked;
