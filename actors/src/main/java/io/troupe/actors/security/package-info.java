/**
 * Who may connect, and TLS 1.3 for all that is said then. A process has one {@link
 * io.troupe.actors.security.Security}, which gives each connection a {@link
 * io.troupe.actors.security.Wire} or an engine. All cryptography is the JDK's. docs/security.md
 * says what is protected against whom.
 */
@NullMarked
package io.troupe.actors.security;

import org.jspecify.annotations.NullMarked;
