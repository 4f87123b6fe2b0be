/**
 * A {@code java.nio.file} provider for volumes, with URIs such as {@code
 * troupe://HOST:PORT/VOLUME/PATH}. Start with {@link
 * io.troupe.gateway.nio.TroupeFileSystemProvider}.
 *
 * <p>Paths are byte strings, which {@link io.troupe.gateway.nio.PathStringCodec} converts to and
 * from text. {@link io.troupe.gateway.nio.NioPathResolver} resolves paths, and only {@link
 * io.troupe.gateway.nio.NioErrorMapper} maps errors to exceptions.
 */
@NullMarked
package io.troupe.gateway.nio;

import org.jspecify.annotations.NullMarked;
