/**
 * The API for policy plug-ins, and the registry through which a node calls them. A plug-in
 * implements a subinterface of {@link io.troupe.actors.policy.Policy}; the interfaces for logins
 * are in {@code io.troupe.node.login}. Plug-in code never runs on an actor's thread: see {@link
 * io.troupe.actors.policy.PolicyGuard}. Start reading at {@link
 * io.troupe.actors.policy.PolicyRegistry}.
 */
@NullMarked
package io.troupe.actors.policy;

import org.jspecify.annotations.NullMarked;
