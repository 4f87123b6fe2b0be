/**
 * Reads, writes and flushes of the files that a client has open. The protocol is in two state
 * machines without threads, clock or I/O, which a simulator drives. {@link
 * io.troupe.gateway.data.FileWriteState} tracks what was written and which servers do not have it
 * durably. {@link io.troupe.gateway.data.FlushStateMachine} decides which requests a flush sends
 * and what the replies mean. {@link io.troupe.gateway.data.OpenFileIo} and {@link
 * io.troupe.gateway.data.FileFlusher} execute their decisions. {@link
 * io.troupe.gateway.data.DataWriteBack} lets a write to an exclusive file return from the journal.
 */
@NullMarked
package io.troupe.gateway.data;

import org.jspecify.annotations.NullMarked;
