package io.troupe.sharding.group;

import io.troupe.lsm.group.ReplicationGroupId;

/**
 * How far this node's member of a group has caught up.
 *
 * @param name the application's name for the group
 * @param complete whether the member has all committed entries, so that the group can spare another
 *     member
 * @param percent approximate progress
 */
public record GroupCatchUpStatus(
    ReplicationGroupId group, String name, boolean complete, int percent) {}
