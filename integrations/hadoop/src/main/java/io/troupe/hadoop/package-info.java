/**
 * The Hadoop file system {@code troupe://VOLUME/PATH}, on the Java client. Start at {@link
 * io.troupe.hadoop.TroupeFileSystem}.
 */
@NullMarked
package io.troupe.hadoop;

import org.jspecify.annotations.NullMarked;
