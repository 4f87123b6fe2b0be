/**
 * A client's open files. {@link io.troupe.gateway.opens.Opener} opens, creates and truncates files,
 * and {@link io.troupe.gateway.opens.Handles} stores the handles. {@link
 * io.troupe.gateway.opens.OpensAtMrc} maintains the MRCs' open counts: it reports the opens again
 * after an MRC restarts, and resends closes until they are answered. {@link
 * io.troupe.gateway.opens.OpenAhead} and {@link io.troupe.gateway.opens.ContentPrefetch} open and
 * read files ahead of a directory scan.
 */
@NullMarked
package io.troupe.gateway.opens;

import org.jspecify.annotations.NullMarked;
