/**
 * Several OSDs that keep the same content: a set. One of them serves it, the master of a log that
 * they keep together. Its {@link io.troupe.osd.store.ObjectStore} is that of any OSD, over records
 * that go through the log, and over a disk that writes to all of them: {@link
 * io.troupe.osd.set.CopiedDisk}. What has a segment and block on one of them has the same on all.
 * Each member keeps its own copy complete: start at {@link io.troupe.osd.set.SetMember}.
 */
@NullMarked
package io.troupe.osd.set;

import org.jspecify.annotations.NullMarked;
