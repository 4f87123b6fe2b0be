/**
 * The API for login plug-ins: an {@link io.troupe.node.login.Authentication} identifies a user, and
 * a {@link io.troupe.node.login.UserMapping} supplies that user's uid and groups. The built-in
 * plug-ins are in the subpackages. Only nodes with role dir call them; other nodes see only the
 * resulting key.
 */
@NullMarked
package io.troupe.node.login;

import org.jspecify.annotations.NullMarked;
