/**
 * Reads, writes and flushes of the files that a client has open. What is subtle lies in two state
 * machines without threads, clock or I/O, which a simulator drives: {@link
 * io.troupe.gateway.content.KnownContent} knows what was written and who does not have it yet,
 * {@link io.troupe.gateway.content.FlushCore} what a flush has to ask for and what the answers come
 * to. {@link io.troupe.gateway.content.FileContent} and {@link io.troupe.gateway.content.Flush}
 * carry out what they say. {@link io.troupe.gateway.content.WriteBack} lets a write to an exclusive
 * file return from the journal.
 */
@NullMarked
package io.troupe.gateway.content;

import org.jspecify.annotations.NullMarked;
