package io.troupe.actors.quota;

/** So far a client may write into a file, until it says otherwise or the file is truncated. */
public record Voucher(int truncateEpoch, long reachBytes) {}
