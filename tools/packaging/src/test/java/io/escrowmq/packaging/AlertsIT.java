package io.escrowmq.packaging;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.File;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** Checks the Prometheus alerts, the dashboard and the run book. */
final class AlertsIT {

  private static final Path CONF = Commands.tree().resolve("tools/packaging/src/main/dist/conf");
  private static final Pattern METRIC = Pattern.compile("\\b(?:escrowmq|disk|jvm)_[a-z_]+\\b");

  /**
   * Matches the metrics of individual groups, members and servers, which exist only while such an
   * object exists.
   */
  private static final Pattern OF_SINGLE =
      Pattern.compile(
          "escrowmq_(?:consumer_(?:lag_messages|lag_abandoned|kept_backlog_messages|dead_letters|shared_client_ids)|replica_lag_ms"
              + "|transactions_(?:undecided|undecided_oldest_ms|without_producer)"
              + "|database_[a-z_]+|member_[a-z_]+|placement_[a-z_]+|job_unhealthy|relay_[a-z_]+|recovery_[a-z_]+|stream_[a-z_]+"
              + "|cluster_shards|cluster_shards_served_here|cluster_replica_troubles)");

  /**
   * Grafana's variable for the range of a rate. It is four minutes if a query's shortest step is
   * one minute.
   */
  private static final String RATE_INTERVAL = "$__rate_interval";

  private static final String STEP = "1m";
  private static final String FOUR_STEPS = "4m";

  @TempDir private Path directory;

  /** The metrics that rules and dashboard ask for and that every server has. */
  static Set<String> metrics() throws IOException {
    Set<String> found = new TreeSet<>();
    for (String file : List.of("prometheus/escrowmq-alerts.yaml", "grafana/escrowmq.json")) {
      METRIC
          .matcher(Files.readString(CONF.resolve(file)))
          .results()
          .map(MatchResult::group)
          .filter(metric -> !OF_SINGLE.matcher(metric).matches())
          .forEach(found::add);
    }
    found.remove("escrowmq_certificate_end_timestamp_seconds"); // where a port has a certificate
    found.removeIf(
        metric -> metric.startsWith("escrowmq_storage_archive_")); // only with an archive
    found.remove("escrowmq_storage_pending_schema_statements"); // only on a database
    // Where MQTT has its port.
    found.remove("escrowmq_mqtt_shared_client_ids");
    found.remove("escrowmq_mqtt_topics_elsewhere");
    return found;
  }

  @Test
  void oneGroupHidesNoOther() throws Exception {
    String tests = Files.readString(Path.of("src", "test", "resources", "alerts.test.yaml"));
    promtool(tests.replace("RULES", CONF.resolve("prometheus/escrowmq-alerts.yaml").toString()));
  }

  /** Checks the panels with one scrape per minute, which is usual, and with four. */
  @Test
  void everyPanelShowsSomething() throws Exception {
    promtool(panels("1m"));
    promtool(panels("15s"));
  }

  private static String panels(String scrapeInterval) throws IOException {
    StringBuilder test =
        new StringBuilder("tests:\n- interval: " + scrapeInterval + "\n  input_series:\n");
    for (String metric : series()) {
      test.append("  - series: '").append(metric).append("'\n    values: '0+10x200'\n");
    }
    test.append("  promql_expr_test:\n");
    for (JsonNode panel : dashboard().path("panels")) {
      for (JsonNode target : panel.path("targets")) {
        String query = target.path("expr").asString();
        if (query.contains(RATE_INTERVAL)) {
          assertThat(target.path("interval").asString()).as(query).isEqualTo(STEP);
        }
        test.append("  - expr: \"count(")
            .append(query.replace(RATE_INTERVAL, FOUR_STEPS).replace("\"", "\\\""))
            .append(") > bool 0\"\n    eval_time: 30m\n")
            .append("    exp_samples: [{labels: '{}', value: 1}]\n");
      }
    }
    return test.toString();
  }

  private static JsonNode dashboard() throws IOException {
    return new JsonMapper().readTree(Files.readString(CONF.resolve("grafana/escrowmq.json")));
  }

  /** A series of each metric of the dashboard; a histogram has two. */
  private static Set<String> series() throws IOException {
    Set<String> series = new TreeSet<>();
    METRIC
        .matcher(Files.readString(CONF.resolve("grafana/escrowmq.json")))
        .results()
        .map(MatchResult::group)
        .forEach(metric -> {
          boolean histogram = metric.endsWith("_bucket");
          series.add(metric + "{instance=\"a\"" + (histogram ? ",le=\"1\"}" : "}"));
          if (histogram) {
            series.add(metric + "{instance=\"a\",le=\"+Inf\"}");
          }
        });
    return series;
  }

  private void promtool(String tests) throws IOException, InterruptedException {
    boolean installed =
        Stream.of(System.getenv("PATH").split(File.pathSeparator, -1))
            .anyMatch(folder -> Files.isExecutable(Path.of(folder, "promtool")));
    if (!installed) {
      System.out.println("left out: AlertsIT (alerts and dashboard) needs promtool");
      Assumptions.abort("needs promtool");
    }
    Path file = Files.writeString(directory.resolve("tests.yaml"), tests);
    Process process =
        new ProcessBuilder("promtool", "test", "rules", file.toString())
            .redirectErrorStream(true)
            .start();
    process.getOutputStream().close();
    String said = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertThat(process.waitFor()).as(said).isZero();
  }

  @Test
  void everyAlertHasItsSection() throws IOException {
    List<String> alerts = found("- alert: (\\w+)", CONF.resolve("prometheus/escrowmq-alerts.yaml"));
    Path page = Commands.tree().resolve("docs/operating/alerts.md");
    assertThat(alerts).hasSizeGreaterThan(5).isEqualTo(found("(?m)^## (\\w+)$", page));
    assertThat(found("alerts.md#(\\w+)", CONF.resolve("prometheus/escrowmq-alerts.yaml")))
        .isEqualTo(alerts.stream().map(alert -> alert.toLowerCase(Locale.ROOT)).toList());
  }

  private static List<String> found(String pattern, Path file) throws IOException {
    return Pattern.compile(pattern)
        .matcher(Files.readString(file))
        .results()
        .map(match -> match.group(1))
        .toList();
  }
}
