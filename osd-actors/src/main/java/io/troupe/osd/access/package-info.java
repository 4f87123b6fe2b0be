/**
 * Authorization of untrusted clients on an OSD. {@link io.troupe.osd.access.CapabilityVerifier}
 * checks requests before they reach the Replica entities. Nodes, and clients whose key has no
 * grant, are not checked.
 */
@NullMarked
package io.troupe.osd.access;

import org.jspecify.annotations.NullMarked;
