/**
 * What an OSD does for guests: {@link io.troupe.osd.access.Capabilities} stands in front of the
 * Replica entities. Nodes, and clients without a grant, pass it unseen.
 */
@NullMarked
package io.troupe.osd.access;

import org.jspecify.annotations.NullMarked;
