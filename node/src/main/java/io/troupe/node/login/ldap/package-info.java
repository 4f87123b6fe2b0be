/**
 * Passwords and accounts (RFC 2307) of an LDAP server. Each question has connections of its own, so
 * nothing is kept that a restart of the server, or a change in it, could outdate.
 */
@NullMarked
package io.troupe.node.login.ldap;

import org.jspecify.annotations.NullMarked;
