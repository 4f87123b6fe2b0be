/**
 * Makes a backup from a snapshot, reading only what has changed since the previous backup's
 * snapshot.
 *
 * <p>Packs become durable before the checkpoint or manifest that names them, and nothing of an
 * earlier backup is changed. A backup refers to no pack that is missing or short. Start at {@link
 * io.troupe.backup.create.BackupCreator}.
 */
@NullMarked
package io.troupe.backup.create;

import org.jspecify.annotations.NullMarked;
