/**
 * Where guests, the clients whose keys have a grant, meet the cluster: each node has a {@link
 * io.troupe.gateway.gate.Gate}, and takes nothing else of them but object requests. {@link
 * io.troupe.gateway.gate.Screening} says which requests pass, and in what form, {@link
 * io.troupe.actors.access.Permissions} has the rules of POSIX. What is not named there is refused.
 */
@NullMarked
package io.troupe.gateway.gate;

import org.jspecify.annotations.NullMarked;
