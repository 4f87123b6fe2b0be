package io.troupe.actors.volume;

import java.util.List;

/**
 * A page of results from a scan of a partition's files.
 *
 * @param lastLooked the last inode that was scanned
 * @param isLast whether the scan is complete
 */
public record FileScanPage(List<Long> inodes, long lastLooked, boolean isLast) {}
