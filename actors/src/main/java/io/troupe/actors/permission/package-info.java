/**
 * Decides whether a user may make a change: POSIX permissions, ACLs and user id mapping. The gate,
 * the MRC and mounts share these rules. Start with {@code NamespaceChangeAuthorizer}.
 */
@NullMarked
package io.troupe.actors.permission;

import org.jspecify.annotations.NullMarked;
