/**
 * Authorizes the requests of untrusted clients, whose keys have a grant. Apart from object
 * requests, they reach a node only through its {@link
 * io.troupe.node.authorization.ClientConnectionHandlerFactory}. {@link
 * io.troupe.node.authorization.RequestAuthorizer} checks and rewrites each request, and {@link
 * io.troupe.actors.permission.PosixPermissions} has the POSIX rules. Anything that is not
 * explicitly allowed is refused.
 */
@NullMarked
package io.troupe.node.authorization;

import org.jspecify.annotations.NullMarked;
