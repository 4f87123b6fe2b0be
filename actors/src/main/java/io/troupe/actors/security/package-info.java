/**
 * Peer authentication and TLS 1.3 for all connections. A process has one {@link
 * io.troupe.actors.security.TlsContext}, which gives each connection a {@link
 * io.troupe.actors.security.ByteStreamTransport} or an engine. All cryptography is the JDK's.
 * docs/security.md describes the threat model.
 */
@NullMarked
package io.troupe.actors.security;

import org.jspecify.annotations.NullMarked;
