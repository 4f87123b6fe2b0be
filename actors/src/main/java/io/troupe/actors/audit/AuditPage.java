package io.troupe.actors.audit;

import java.util.List;

/**
 * Entries of one partition that follow each other.
 *
 * @param first the number of the first; later than was asked for where the log has dropped some
 * @param end the number that the next entry of the log will get
 */
public record AuditPage(long first, List<AuditEntry> entries, long end) {
  public AuditPage {
    entries = List.copyOf(entries);
  }
}
