package io.troupe.actors.quota;

/**
 * Reserved quota that lets a client write a file up to an offset. It is valid until the client
 * returns it or the file is truncated.
 */
public record WriteQuotaVoucher(int truncateEpoch, long reachBytes) {}
