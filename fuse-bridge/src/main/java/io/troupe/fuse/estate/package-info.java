/**
 * Lets a mount outlive its process. A {@link io.troupe.fuse.estate.Keeper} also holds the mount's
 * descriptors, and starts the next process. That process reads the {@link
 * io.troupe.fuse.estate.Estate} from shared memory. Each change is recorded there before the reply
 * to the kernel, and the kernel resends unanswered requests.
 */
@NullMarked
package io.troupe.fuse.estate;

import org.jspecify.annotations.NullMarked;
