package io.troupe.actors.replica;

import io.troupe.actors.id.OsdId;

/**
 * An OSD that has migrated a file's data, including all writes that it acknowledged, to another
 * OSD.
 *
 * @param last its reply to any sync after the migration
 */
public record MigrationSourceOsd(OsdId osd, DataSyncReply last) {}
