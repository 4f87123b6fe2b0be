/**
 * Typed ids of nodes, volumes, partitions, files and lease cells. Outside a codec, an id is never a
 * bare number or string.
 */
@NullMarked
package io.troupe.actors.id;

import org.jspecify.annotations.NullMarked;
