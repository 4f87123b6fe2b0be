package io.troupe.actors.replica;

import io.troupe.actors.id.OsdId;
import java.util.Optional;

/**
 * How far an OSD is with a file that it gives to another one.
 *
 * @param to empty where the content stays
 * @param moved the other one has it
 * @param copiedBytes of the existing data, in the current attempt; mirrored writes do not count
 */
public record MoveStatus(Optional<OsdId> to, boolean moved, long copiedBytes) {}
