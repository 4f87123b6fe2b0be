package io.troupe.node.it;

import io.troupe.testkit.LongTest;

/** A mount with the 64 MiB of {@code /dev/shm} that a container has by default. */
@LongTest
@RequiresMount
final class SmallSharedMemoryTest {}
