/**
 * A client's open files. {@link io.troupe.gateway.opens.FileOpener} opens, creates and truncates
 * files, and {@link io.troupe.gateway.opens.OpenFileTable} stores the handles. {@link
 * io.troupe.gateway.opens.OpenCountReporter} maintains the MRCs' open counts: it reports the opens
 * again after an MRC restarts, and resends closes until they are answered. {@link
 * io.troupe.gateway.opens.SpeculativeFileOpener} and {@link
 * io.troupe.gateway.opens.SmallFilePrefetcher} open and read files ahead of a directory scan.
 */
@NullMarked
package io.troupe.gateway.opens;

import org.jspecify.annotations.NullMarked;
