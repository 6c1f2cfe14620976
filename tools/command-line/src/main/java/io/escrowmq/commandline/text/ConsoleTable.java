package io.escrowmq.commandline.text;

import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.function.Function;
import tools.jackson.databind.JsonNode;

/** Aligned columns of text. */
public final class ConsoleTable {

  private final List<List<String>> rows = new ArrayList<>();

  public ConsoleTable(String... header) {
    rows.add(Arrays.stream(header).map(TerminalText::singleLine).toList());
  }

  public ConsoleTable row(Object... cells) {
    List<String> row = new ArrayList<>();
    for (Object cell : cells) {
      // Replace control characters, because clients supply keys and reasons.
      row.add(TerminalText.singleLine(String.valueOf(cell)));
    }
    rows.add(row);
    return this;
  }

  /**
   * Adds a row for each entry.
   *
   * @param members the fields of an entry, one per cell. A missing field is shown as empty, or as a
   *     dash if its name ends in a question mark. A name that ends in a star marks an enum
   *     constant; see {@link #enumLabel}
   */
  public ConsoleTable rows(JsonNode entries, String... members) {
    return rows(entries, entry -> Arrays.stream(members).map(it -> cell(entry, it)).toList());
  }

  public ConsoleTable rows(JsonNode entries, Function<JsonNode, List<?>> cells) {
    entries.forEach(entry -> row(cells.apply(entry).toArray()));
    return this;
  }

  private static String cell(JsonNode entry, String member) {
    JsonNode value = entry.path(member.replaceAll("[?*]", ""));
    return member.endsWith("*")
        ? enumLabel(value)
        : value.asString(member.endsWith("?") ? "-" : "");
  }

  /** Formats an enum constant as lower-case words. */
  public static String enumLabel(JsonNode constant) {
    return constant.asString("-").toLowerCase(Locale.ROOT).replace('_', ' ');
  }

  public void print(PrintWriter out) {
    int[] widths = new int[rows.getFirst().size()];
    for (List<String> row : rows) {
      for (int column = 0; column < widths.length; column++) {
        widths[column] = Math.max(widths[column], row.get(column).length());
      }
    }
    for (List<String> row : rows) {
      StringBuilder line = new StringBuilder();
      for (int column = 0; column < row.size(); column++) {
        line.append(row.get(column));
        if (column < row.size() - 1) {
          line.repeat(' ', widths[column] - row.get(column).length() + 2);
        }
      }
      out.println(line);
    }
  }
}
