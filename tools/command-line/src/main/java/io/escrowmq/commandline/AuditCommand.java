package io.escrowmq.commandline;

import io.escrowmq.commandline.common.ExitCode;
import io.escrowmq.commandline.rest.AdminApiClient;
import io.escrowmq.commandline.rest.OutputOption;
import io.escrowmq.commandline.rest.PagedQueries;
import io.escrowmq.commandline.text.ConsoleTable;
import io.escrowmq.commandline.text.RestFields;
import java.io.IOException;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import tools.jackson.databind.JsonNode;

@Command(name = "audit", description = "Lists the changes made by operators, newest first.")
final class AuditCommand implements Callable<Integer> {

  private static final String PATH = "/api/v1/audit";
  private static final int MAX_PAGE = 500;
  private static final int MAX_CHANGE_LENGTH = 80;

  @Mixin private AdminApiClient api = new AdminApiClient();
  @Mixin private FilterOptions filterOptions = new FilterOptions();

  @Option(
      names = "--limit",
      paramLabel = "N",
      defaultValue = "50",
      description = "Maximum number of changes (${DEFAULT-VALUE})")
  private int limit;

  static final class FilterOptions {

    @Option(
        names = "--from",
        paramLabel = "TIME",
        description = "Start time, for example 12h, 2026-11-23 or 2026-11-23T00:00:00Z")
    @Nullable String from;

    @Option(names = "--to", paramLabel = "TIME", description = "End time, exclusive (default: now)")
    @Nullable String to;

    @Option(names = "--user", paramLabel = "NAME", description = "Only changes by this user")
    @Nullable String user;

    @Option(
        names = "--action",
        paramLabel = "ACTION",
        description = "For example topic.delete, or one of its words: topic or delete")
    @Nullable String action;

    @Option(
        names = "--subject",
        paramLabel = "TEXT",
        description = "Part of the name of the changed resource")
    @Nullable String subject;

    Map<String, Object> query() {
      return RestFields.of(
          "from", from, "to", to, "user", user, "action", action, "subject", subject);
    }
  }

  @Override
  public Integer call() {
    Map<String, Object> query = filterOptions.query();
    JsonNode answer = PagedQueries.fetchAll(api, PATH, query, "entries", limit, MAX_PAGE);
    JsonNode found = answer.path("entries");
    ConsoleTable table =
        new ConsoleTable("AT", "USER", "FROM", "ACTION", "SUBJECT", "CHANGE", "REASON");
    for (JsonNode it : found) {
      table.row(
          it.path("at").asString(),
          it.path("user").asString("-"),
          it.path("from").asString("-"),
          it.path("action").asString(),
          it.path("subject").asString(),
          change(it),
          it.path("reason").asString(""));
    }
    return api.print(
        found,
        out -> {
          table.print(out);
          PagedQueries.printMoreHint(out, answer);
        });
  }

  /** Summarizes the changed fields. Empty for a creation or a deletion. */
  private static String change(JsonNode entry) {
    if (entry.path("before").isEmpty() || entry.path("after").isEmpty()) {
      return "";
    }
    String text =
        entry
            .path("changes")
            .valueStream()
            .map(it ->
                it.path("field").asString()
                    + " "
                    + it.path("before").asString()
                    + " > "
                    + it.path("after").asString())
            .collect(Collectors.joining(", "));
    return text.length() <= MAX_CHANGE_LENGTH ? text : text.substring(0, MAX_CHANGE_LENGTH) + "...";
  }

  @Command(
      name = "export",
      description = "Exports all matching changes as CSV, for spreadsheets and archives.")
  int export(
      @Mixin AdminApiClient api,
      @Mixin FilterOptions filterOptions,
      @Option(
              names = "--bom",
              description = "Start with a byte-order mark, so that Excel detects the encoding")
          boolean bom,
      @Mixin OutputOption outputOption)
      throws IOException {
    Map<String, Object> query = filterOptions.query();
    if (bom) {
      query.put("bom", true);
    }
    var _ = outputOption.write(api, PATH + "/export", query);
    return ExitCode.OK;
  }
}
