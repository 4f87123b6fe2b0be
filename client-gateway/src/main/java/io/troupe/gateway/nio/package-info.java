/**
 * A {@code java.nio.file} provider for volumes, with URIs such as {@code
 * troupe://HOST:PORT/VOLUME/PATH}. Start with {@link
 * io.troupe.gateway.nio.TroupeFileSystemProvider}.
 *
 * <p>Paths are byte strings, which {@link io.troupe.gateway.nio.Text} converts to and from text.
 * {@link io.troupe.gateway.nio.Walk} resolves paths, and only {@link
 * io.troupe.gateway.nio.Failures} maps errors to exceptions.
 */
@NullMarked
package io.troupe.gateway.nio;

import org.jspecify.annotations.NullMarked;
