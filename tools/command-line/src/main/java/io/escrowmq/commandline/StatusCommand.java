package io.escrowmq.commandline;

import io.escrowmq.commandline.common.CliException;
import io.escrowmq.commandline.common.ExitCode;
import io.escrowmq.commandline.rest.AdminApiClient;
import io.escrowmq.commandline.text.ConsoleTable;
import io.escrowmq.commandline.text.FindingPrinter;
import io.escrowmq.commandline.text.JsonText;
import java.io.PrintWriter;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.JsonNodeFactory;
import tools.jackson.databind.node.MissingNode;
import tools.jackson.databind.node.ObjectNode;

/** {@code mq status}: the console's overview, for all brokers. */
@Command(
    name = "status",
    description = {
      "Shows the cluster's id, and the health and the findings of every broker.",
      "Exits with 1 if a finding is urgent or a broker does not answer."
    })
final class StatusCommand implements Callable<Integer> {

  @Mixin private AdminApiClient api;

  @Override
  public Integer call() {
    ObjectNode cluster = (ObjectNode) api.get("/api/v1/cluster");
    ObjectNode status = cluster.deepCopy().retain("cluster", "version", "storage", "disposable");
    clusterId().ifPresent(id -> status.put("clusterId", id));
    ArrayNode brokers = status.putArray("brokers").addAll(overviews(api, cluster));
    JsonNode outageFindings = findingsDuringOutage(brokers);
    explainErrors(brokers, outageFindings);
    boolean isHealthy = brokers.valueStream().allMatch(it -> it.path("well").asBoolean());
    int exitCode =
        api.print(
            status.put("well", isHealthy),
            out -> {
              print(status, out);
              if (outageFindings.isEmpty()) {
                printFindings(brokers, out);
              } else {
                printMerged(outageFindings, out);
              }
            });
    return isHealthy ? exitCode : ExitCode.FAILED;
  }

  /** Returns empty if the first broker does not answer, which that broker's overview reports. */
  private Optional<String> clusterId() {
    try {
      return api.get("/api/v1/cluster/id").path("clusterId").stringValueOpt();
    } catch (CliException _) {
      return Optional.empty();
    }
  }

  /**
   * Returns the cluster's findings if a database is unavailable, and otherwise none. The brokers in
   * that database cannot report the finding themselves.
   */
  private JsonNode findingsDuringOutage(JsonNode brokers) {
    if (api.broker().isPresent() || brokers.valueStream().noneMatch(it -> it.has("error"))) {
      return MissingNode.getInstance();
    }
    try {
      JsonNode findings = api.get("/api/v1/overview").path("findings");
      return findings.valueStream().anyMatch(StatusCommand::isOutage)
          ? findings
          : MissingNode.getInstance();
    } catch (CliException _) {
      // No broker has answered, and the table has the error of each.
      return MissingNode.getInstance();
    }
  }

  private static boolean isOutage(JsonNode finding) {
    return finding.path("code").asString().equals("DATABASE_UNAVAILABLE") && isUrgent(finding);
  }

  private static boolean isUrgent(JsonNode finding) {
    return finding.path("severity").asString().equals("ACT");
  }

  /** Gives each broker that has not answered the finding about its database. */
  private static void explainErrors(JsonNode brokers, JsonNode findings) {
    for (JsonNode finding : findings.valueStream().filter(StatusCommand::isOutage).toList()) {
      List<String> names = JsonText.list(finding.path("brokers"));
      for (JsonNode broker : brokers) {
        if (broker.has("error") && names.contains(broker.path("broker").asString())) {
          broker
              .asObject()
              .put("error", "database " + finding.path("subject").asString() + " is unavailable")
              .putArray("findings")
              .add(finding);
        }
      }
    }
  }

  /** Returns the overview of the chosen broker, or of every broker of the cluster. */
  static ArrayNode overviews(AdminApiClient api, JsonNode cluster) {
    ArrayNode brokers = JsonNodeFactory.instance.arrayNode();
    if (api.broker().isPresent() || cluster.path("brokers").isEmpty()) {
      brokers.add(overview(api, api.broker().orElse(cluster.path("broker").asString()), Map.of()));
    } else {
      for (JsonNode broker : cluster.path("brokers")) {
        String name = broker.path("name").asString();
        brokers.add(overview(api, name, Map.of("broker", name)));
      }
    }
    return brokers;
  }

  /** Returns a broker's overview or error, so that one failed broker does not hide the others. */
  private static ObjectNode overview(AdminApiClient api, String broker, Map<String, Object> query) {
    ObjectNode overview = JsonNodeFactory.instance.objectNode().put("broker", broker);
    try {
      return overview.setAll((ObjectNode) api.get("/api/v1/overview", query));
    } catch (CliException e) {
      if (e.exitCode() != ExitCode.FAILED) {
        throw e;
      }
      return overview.put("well", false).put("error", e.getMessage());
    }
  }

  private static void print(JsonNode status, PrintWriter out) {
    out.printf(
        "cluster %s, version %s, storage %s%ncluster id: %s%nstore: %s%n%n",
        status.path("cluster").asString(),
        status.path("version").asString(),
        status.path("storage").asString(),
        status.path("clusterId").asString("unknown"),
        status.path("disposable").asBoolean(false) ? "disposable (--dev)" : "durable");
    new ConsoleTable("BROKER", "TO DECIDE", "LAGGING GROUPS", "DEAD LETTERS", "HEALTH")
        .rows(
            status.path("brokers"),
            it ->
                List.of(
                    it.path("broker").asString(),
                    it.at("/counts/transactions").asString("-"),
                    it.at("/counts/groups").asString("-"),
                    it.at("/counts/deadLetters").asString("-"),
                    health(it)))
        .print(out);
  }

  /** A broker that has answered reports the outage of another database, and keeps serving. */
  private static String health(JsonNode broker) {
    if (broker.has("error")) {
      return broker.path("error").asString();
    }
    if (broker.path("well").asBoolean()) {
      return "healthy";
    }
    List<JsonNode> urgent =
        broker.path("findings").valueStream().filter(StatusCommand::isUrgent).toList();
    return !urgent.isEmpty() && urgent.stream().allMatch(StatusCommand::isOutage)
        ? "serving"
        : "action needed";
  }

  /** Prints the cluster's sums if several brokers have the same finding, and all have responded. */
  private void printFindings(JsonNode brokers, PrintWriter out) {
    List<JsonNode> codes =
        brokers
            .valueStream()
            .flatMap(it -> it.path("findings").valueStream())
            .map(it -> it.path("code"))
            .toList();
    if (brokers.size() > 1
        && Set.copyOf(codes).size() < codes.size()
        && brokers.valueStream().noneMatch(it -> it.has("error"))) {
      printMerged(api.get("/api/v1/overview").path("findings"), out);
      return;
    }
    for (JsonNode broker : brokers) {
      broker
          .path("findings")
          .forEach(it -> FindingPrinter.print(it, broker.path("broker").asString(), out));
    }
  }

  private static void printMerged(JsonNode findings, PrintWriter out) {
    findings.forEach(it -> FindingPrinter.print(it, JsonText.joined(it.path("brokers")), out));
  }
}
