/**
 * A volume as a file system of inodes. The FUSE bridge serves it, and the Java client's path API is
 * built on it. Start with {@link io.troupe.gateway.fs.InodeFileSystem}.
 */
@NullMarked
package io.troupe.gateway.fs;

import org.jspecify.annotations.NullMarked;
