package io.troupe.gateway.delegation;

/**
 * The open of a file that is in a cached listing.
 *
 * @param cookie the file's position in the listing
 * @param openedInPass the number of files that the current pass over the directory has opened,
 *     including this one
 */
public record DirectoryScanOpenEvent(long directory, long cookie, int openedInPass) {}
