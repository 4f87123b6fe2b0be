/**
 * The node's configuration: documented defaults, overrides from a file and the command line, and
 * their validation.
 */
@NullMarked
package io.troupe.node.config;

import org.jspecify.annotations.NullMarked;
