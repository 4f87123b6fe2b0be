/** Test support for all modules, such as waiting for a condition and running many seeds. */
@NullMarked
package io.troupe.testkit;

import org.jspecify.annotations.NullMarked;
