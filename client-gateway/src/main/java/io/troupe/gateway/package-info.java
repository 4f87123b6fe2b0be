/**
 * The gateway, Troupe's client library: striped I/O, the inode-based file system, and the Java
 * client.
 */
@NullMarked
package io.troupe.gateway;

import org.jspecify.annotations.NullMarked;
