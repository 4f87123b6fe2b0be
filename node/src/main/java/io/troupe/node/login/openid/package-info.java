/**
 * Logins with tokens of an OpenID provider. No claim is trusted before the signature is verified.
 * Signing keys come only from the configured issuer, never from a location named in the token.
 */
@NullMarked
package io.troupe.node.login.openid;

import org.jspecify.annotations.NullMarked;
