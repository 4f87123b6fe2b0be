/**
 * Lets a mount outlive its process. A {@link io.troupe.fuse.takeover.MountSupervisor} also holds
 * the mount's descriptors, and starts the next process. That process reads the {@link
 * io.troupe.fuse.takeover.MountHandoverState} from shared memory. Each change is recorded there
 * before the reply to the kernel, and the kernel resends unanswered requests.
 */
@NullMarked
package io.troupe.fuse.takeover;

import org.jspecify.annotations.NullMarked;
