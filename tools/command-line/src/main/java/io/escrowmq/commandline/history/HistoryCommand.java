package io.escrowmq.commandline.history;

import io.escrowmq.commandline.common.CliException;
import io.escrowmq.commandline.common.ParentCommand;
import io.escrowmq.commandline.rest.AdminApiClient;
import io.escrowmq.commandline.text.ConsoleTable;
import io.escrowmq.commandline.text.DurationConverter;
import io.escrowmq.commandline.text.JsonText;
import io.escrowmq.commandline.text.RestFields;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import tools.jackson.databind.JsonNode;

/** Prints the stored history through the REST API. */
@Command(
    name = "history",
    description =
        "Shows the rates, lag, dead letters, latency and findings of the last seven days.")
public final class HistoryCommand extends ParentCommand {

  private static final String PATH = "/api/v1/history";

  static final class RangeOptions {
    @Option(
        names = "--from",
        paramLabel = "TIME",
        description =
            "Start time, for example 12h, 2026-11-23 or 2026-11-23T22:00:00Z (default: a day before the end)")
    @Nullable String from;

    @Option(names = "--to", paramLabel = "TIME", description = "End time, exclusive (default: now)")
    @Nullable String to;
  }

  static final class StepOption {
    @Option(
        names = "--step",
        paramLabel = "DURATION",
        defaultValue = "1h",
        converter = DurationConverter.class,
        description = "Length of a row: 1m, 5m, 15m, 1h (default), 6h or 1d")
    String step = "";

    long minutes() {
      Duration length = Duration.parse(step);
      if (!length.equals(Duration.ofMinutes(length.toMinutes()))) {
        throw CliException.usage(
            "--step is not a whole number of minutes", "Use 1m, 5m, 15m, 1h, 6h or 1d.");
      }
      return length.toMinutes();
    }
  }

  @Command(
      name = "totals",
      description = "Shows the totals of all topics and groups, and the acknowledgement latency.")
  int totals(@Mixin AdminApiClient api, @Mixin RangeOptions range, @Mixin StepOption step) {
    return series(api, PATH, range, step);
  }

  @Command(
      name = "topic",
      description = "Shows a topic's rates and dead letters, and the highest lag among its groups.")
  int topic(
      @Mixin AdminApiClient api,
      @Parameters(paramLabel = "TOPIC") String topic,
      @Mixin RangeOptions range,
      @Mixin StepOption step) {
    return series(api, PATH + "/topics/" + AdminApiClient.encode(topic), range, step);
  }

  @Command(name = "group", description = "Shows a consumer group's rates, lag and dead letters.")
  int group(
      @Mixin AdminApiClient api,
      @Parameters(paramLabel = "GROUP") String group,
      @Mixin RangeOptions range,
      @Mixin StepOption step) {
    return series(api, PATH + "/groups/" + AdminApiClient.encode(group), range, step);
  }

  @Command(name = "findings", description = "Lists past and current findings, newest first.")
  int findings(
      @Mixin AdminApiClient api,
      @Mixin RangeOptions range,
      @Option(
              names = "--subject",
              paramLabel = "NAME",
              description = "Only findings about this group, topic or other subject")
          @Nullable String subject) {
    JsonNode answer =
        api.get(
            PATH + "/findings",
            RestFields.of("from", range.from, "to", range.to, "subject", subject));
    api.missingBrokers.tolerate();
    return api.print(
        answer,
        new ConsoleTable("FIRST SEEN", "LAST SEEN", "BROKER", "FINDING", "PEAK COUNT", "SUBJECT")
            .rows(
                answer.path("findings"),
                it ->
                    List.of(
                        time(it.path("firstSeen")),
                        it.path("active").asBoolean() ? "still active" : time(it.path("lastSeen")),
                        it.path("broker").asString(),
                        it.path("code").asString(),
                        it.path("count").asLong(),
                        it.path(it.has("subject") ? "subject" : "text").asString(""))));
  }

  private static int series(AdminApiClient api, String path, RangeOptions range, StepOption step) {
    JsonNode answer =
        api.get(
            path, RestFields.of("from", range.from, "to", range.to, "stepMinutes", step.minutes()));
    api.missingBrokers.tolerate();
    long minutes = answer.path("stepMinutes").asLong();
    if (minutes != step.minutes()) {
      api.err().println("The step is " + minutes + "m, the finest that is stored for this range.");
    }
    if (answer.path("points").isEmpty()) {
      return api.print(answer, "No samples in this range.");
    }
    boolean latency = path.equals(PATH);
    ConsoleTable table =
        new ConsoleTable(
            "TIME",
            "IN/S",
            "PEAK IN/S",
            "OUT/S",
            "PEAK OUT/S",
            "PEAK LAG",
            "DEAD LETTERS",
            latency ? "ACK P99 MS" : "MESSAGES IN",
            "NOTE");
    Instant expected = Instant.MAX;
    for (JsonNode point : answer.path("points")) {
      Instant at = time(point.path("at"));
      if (at.isAfter(expected)) {
        table.row(expected, "-", "-", "-", "-", "-", "-", "-", "no samples until the next row");
      }
      table.row(
          at,
          JsonText.decimal(point.path("inPerSecond")),
          JsonText.decimal(point.path("peakInPerSecond")),
          JsonText.decimal(point.path("outPerSecond")),
          JsonText.decimal(point.path("peakOutPerSecond")),
          point.path("lag").asLong(),
          point.path("deadLetters").asLong(),
          latency ? JsonText.decimal(point.path("acknowledgeP99Ms")) : point.path("in").asLong(),
          point.path("partial").asBoolean() ? "not all brokers" : "");
      expected = at.plus(Duration.ofMinutes(minutes));
    }
    return api.print(answer, table);
  }

  private static Instant time(JsonNode text) {
    return Instant.parse(text.asString()).truncatedTo(ChronoUnit.SECONDS);
  }
}
