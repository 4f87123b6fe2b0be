package io.troupe.actors.policy;

import io.troupe.actors.fs.Attributes;
import java.util.OptionalInt;

/**
 * A question to an {@link AuthorizationPolicy}. One system call can cause several. All ids are the
 * cluster's.
 *
 * @param volume the volume's name
 * @param key the name of the client's access key, as {@code troupe key list} shows it; the client
 *     cannot forge it
 * @param uid the user that the client reports, among those that its key allows. Empty if the key
 *     has several users and the request names none, as most reads of metadata and renewals of
 *     capabilities do
 * @param inode the file or directory; for an operation on a name, the directory that contains it
 * @param name the directory entry or extended attribute; empty if the operation has none
 * @param snapshot the number of the snapshot that is read, and that {@code inode} comes from; 0 for
 *     the live volume
 */
public record AccessRequest(
    String volume,
    String key,
    OptionalInt uid,
    AccessOperation operation,
    Attributes inode,
    String name,
    int snapshot) {}
