/**
 * Tokens of an OpenID provider. Nothing that a token says counts before its signature does, and
 * keys come from the configured issuer alone, never from where a token points.
 */
@NullMarked
package io.troupe.node.login.openid;

import org.jspecify.annotations.NullMarked;
