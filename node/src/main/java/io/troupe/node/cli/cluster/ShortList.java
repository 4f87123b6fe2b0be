package io.troupe.node.cli.cluster;

import java.util.stream.Collector;
import java.util.stream.Collectors;

/** Keeps a line about replica sets readable when there are thousands. */
final class ShortList {
  static final int MAX_ITEMS = 5;

  private ShortList() {}

  /** Joins the first few items with commas, and counts the rest. */
  static Collector<String, ?, String> joining() {
    return Collectors.collectingAndThen(
        Collectors.toList(),
        items ->
            items.size() <= MAX_ITEMS
                ? String.join(", ", items)
                : "%s and %d more"
                    .formatted(
                        String.join(", ", items.subList(0, MAX_ITEMS)), items.size() - MAX_ITEMS));
  }
}
