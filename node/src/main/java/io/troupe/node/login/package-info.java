/**
 * What plug-ins for logins are written against: an {@link io.troupe.node.login.Authentication} says
 * who somebody is, a {@link io.troupe.node.login.UserMapping} which numbers that user has. Those
 * that come with Troupe lie in the packages below. Only nodes with role dir load them; all others
 * see no more than the key that results.
 */
@NullMarked
package io.troupe.node.login;

import org.jspecify.annotations.NullMarked;
