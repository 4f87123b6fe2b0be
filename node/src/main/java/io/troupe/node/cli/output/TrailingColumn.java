package io.troupe.node.cli.output;

import java.util.List;

/**
 * Appends a column to a table only if some row needs it, so that scripts see the usual table
 * otherwise.
 */
public final class TrailingColumn {
  private TrailingColumn() {}

  /**
   * Returns the table's text.
   *
   * @param lines the header and the rows
   * @param cells one for each row; may be empty
   */
  public static String append(List<String> lines, String header, List<String> cells) {
    boolean isNeeded = cells.stream().anyMatch(cell -> !cell.isEmpty());
    int width = lines.stream().mapToInt(line -> line.stripTrailing().length()).max().orElse(0);
    StringBuilder table = new StringBuilder();
    for (int i = 0; i < lines.size(); i++) {
      String line = lines.get(i).stripTrailing();
      String cell = i == 0 ? header : cells.get(i - 1);
      table
          .append(
              isNeeded && !cell.isEmpty()
                  ? line + " ".repeat(width - line.length() + 2) + cell
                  : line)
          .append(System.lineSeparator());
    }
    return table.toString();
  }
}
