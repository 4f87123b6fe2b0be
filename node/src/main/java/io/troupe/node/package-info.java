/** The {@code troupe} executable: its command line, its configuration and the node roles. */
@NullMarked
package io.troupe.node;

import org.jspecify.annotations.NullMarked;
