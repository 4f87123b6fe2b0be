/**
 * Buckets, objects and uploads as directories and files. All methods block, and run on a request's
 * virtual thread.
 *
 * <p>A file gets its name only after it is verified and synced, in one commit of the MRC. Names are
 * resolved one by one, and no symbolic link is followed. Start at {@link
 * io.troupe.s3.store.ObjectWriter}.
 */
@NullMarked
package io.troupe.s3.store;

import org.jspecify.annotations.NullMarked;
