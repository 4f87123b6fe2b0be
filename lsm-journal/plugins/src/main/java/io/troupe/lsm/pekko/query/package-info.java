/**
 * Journal queries: {@link io.troupe.lsm.pekko.query.LsmReadJournal} and its Scala counterpart.
 * Offsets are ordinals assigned in commit order, so a stream resumes after its last offset without
 * gaps or duplicates.
 */
@NullMarked
package io.troupe.lsm.pekko.query;

import org.jspecify.annotations.NullMarked;
