package io.escrowmq.commandline.sql;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escrowmq.commandline.common.CliException;
import io.escrowmq.commandline.common.ExitCode;
import io.escrowmq.commandline.rest.AdminApiClient;
import io.escrowmq.commandline.text.TerminalText;
import java.io.BufferedReader;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/**
 * Prints the server-sent events of a trial run: results on standard output, and everything else on
 * standard error.
 */
final class TrialPrinter {
  static final String LATE_HINT =
      "increase the WATERMARK interval, or SET 'idle-after' if producers pause, or"
          + " 'follow-clock' = 'false' if they send old timestamps";

  private static final JsonMapper JSON = new JsonMapper();

  private final AdminApiClient api;

  /**
   * The column widths of each result table. A width never shrinks, so that later rows stay aligned
   * with earlier ones.
   */
  private final Map<String, List<Integer>> widths = new HashMap<>();

  private final Set<String> printedErrors = new HashSet<>();
  private JsonNode statistics = JSON.createObjectNode();
  private String currentTable = "";
  private long results;
  private boolean limited;

  TrialPrinter(AdminApiClient api) {
    this.api = api;
  }

  int exitCode() {
    return limited || statistics.path("failed").asLong(0) > 0 ? ExitCode.INCOMPLETE : ExitCode.OK;
  }

  void print(InputStream events) throws IOException {
    BufferedReader lines = new BufferedReader(new InputStreamReader(events, UTF_8));
    String event = "";
    for (String line = lines.readLine(); line != null; line = lines.readLine()) {
      if (line.startsWith("event: ")) {
        event = line.substring("event: ".length());
      } else if (line.startsWith("data: ")) {
        print(event, JSON.readTree(line.substring("data: ".length())));
        if (event.equals("end") || api.out().checkError()) {
          return;
        }
      }
    }
    throw new EOFException("the server has closed the connection");
  }

  private void print(String event, JsonNode data) {
    switch (event) {
      case "start" ->
          data.path("warnings").forEach(it -> api.err().println("warning: " + it.asString()));
      case "results" -> printResults(data);
      case "end" -> printSummary(data);
      case "error" ->
          throw new CliException(
              ExitCode.FAILED, data.path("detail").asString(), data.path("hint").asString());
      default -> {} // an event of a later release
    }
  }

  private void printResults(JsonNode data) {
    JsonNode rows = data.path("rows");
    results += rows.size();
    if (api.json) {
      rows.forEach(row -> api.out().println(row));
    } else {
      rows.valueStream()
          .collect(
              Collectors.groupingBy(
                  row -> row.path("table").asString(), LinkedHashMap::new, Collectors.toList()))
          .forEach(this::printTable);
    }
    statistics = data.path("statistics");
    for (JsonNode error : statistics.path("errors")) {
      if (printedErrors.add(error.asString())) {
        api.err().println("failed: " + error.asString());
      }
    }
  }

  private void printTable(String table, List<JsonNode> rows) {
    List<String> header =
        rows.getFirst().path("values").propertyNames().stream()
            .map(TerminalText::singleLine)
            .toList();
    List<Integer> columns =
        widths.computeIfAbsent(
            table, _ -> new ArrayList<>(header.stream().map(String::length).toList()));
    for (JsonNode row : rows) {
      List<String> cells = cells(row);
      for (int i = 0; i < cells.size(); i++) {
        columns.set(i, Math.max(columns.get(i), cells.get(i).length()));
      }
    }
    if (!table.equals(currentTable)) {
      if (!table.equals("result") || !currentTable.isEmpty()) {
        api.out().println("-- " + table);
      }
      printLine(header, columns, "");
      currentTable = table;
    }
    rows.forEach(row ->
        printLine(cells(row), columns, row.path("incomplete").asBoolean() ? "(incomplete)" : ""));
  }

  private static List<String> cells(JsonNode row) {
    return row.path("values")
        .valueStream()
        .map(it -> it.isNull() ? "NULL" : TerminalText.singleLine(it.asString()))
        .toList();
  }

  private void printLine(List<String> cells, List<Integer> columns, String note) {
    StringBuilder line = new StringBuilder();
    for (int i = 0; i < cells.size(); i++) {
      line.append(cells.get(i)).repeat(' ', columns.get(i) - cells.get(i).length() + 2);
    }
    api.out().println(line.append(note).toString().stripTrailing());
  }

  private void printSummary(JsonNode end) {
    api.err()
        .println(
            "results: %s (%s incomplete); rows read: %s, filtered: %s, failed: %s, late: %s"
                .formatted(
                    results,
                    statistics.path("waiting"),
                    statistics.path("read"),
                    statistics.path("filtered"),
                    statistics.path("failed"),
                    statistics.path("late")));
    if (statistics.path("late").asLong(0) > 0) {
      api.err().println("warning: the results lack the late rows; " + LATE_HINT);
    }
    limited = end.has("limit");
    if (limited) {
      api.err().println("mq: " + end.path("limit").asString());
    }
  }
}
