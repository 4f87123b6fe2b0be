/**
 * Passwords and accounts (RFC 2307) from an LDAP server. Each request opens its own connections and
 * nothing is cached, so server restarts and changes cannot leave stale state.
 */
@NullMarked
package io.troupe.node.login.ldap;

import org.jspecify.annotations.NullMarked;
