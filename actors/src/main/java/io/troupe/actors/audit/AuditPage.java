package io.troupe.actors.audit;

import java.util.List;

/**
 * Consecutive entries of one partition's audit log.
 *
 * @param first sequence number of the first entry; higher than requested if the log was trimmed
 * @param end the sequence number that the log's next entry will get
 */
public record AuditPage(long first, List<AuditEntry> entries, long end) {
  public AuditPage {
    entries = List.copyOf(entries);
  }
}
