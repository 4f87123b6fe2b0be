/**
 * The messages of the data path: an {@link io.troupe.actors.stream.ObjectRequest}, its target and
 * its result. The module {@code transport} carries them between clients and OSDs.
 */
@NullMarked
package io.troupe.actors.stream;

import org.jspecify.annotations.NullMarked;
