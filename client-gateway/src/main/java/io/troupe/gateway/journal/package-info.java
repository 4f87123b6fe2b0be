/**
 * The write journal of a client: memory for file data that is not on the disks of its OSDs yet. A
 * mount maps the journal from a local file, so that the data survives a crash of the mount's
 * process and the next process can send it. Nothing is synced to the local disk: a journal is valid
 * only until the machine restarts. Start reading at {@link io.troupe.gateway.journal.WriteJournal};
 * {@link io.troupe.gateway.journal.WriteJournalEntry} has the record format.
 */
@NullMarked
package io.troupe.gateway.journal;

import org.jspecify.annotations.NullMarked;
