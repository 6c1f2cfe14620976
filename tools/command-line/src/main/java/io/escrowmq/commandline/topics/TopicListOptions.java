package io.escrowmq.commandline.topics;

import io.escrowmq.commandline.common.CliException;
import io.escrowmq.commandline.rest.AdminApiClient;
import io.escrowmq.commandline.text.RestFields;
import java.util.Comparator;
import java.util.List;
import picocli.CommandLine.Option;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.ObjectNode;

/** Selects and sorts the topics of {@code mq topic list}. */
public final class TopicListOptions {

  enum SortColumn {
    NAME(""),
    MESSAGES("messages"),
    SIZE("sizeBytes"),
    IN("inPerSecond"),
    OUT("outPerSecond");

    private final String member;

    SortColumn(String member) {
      this.member = member;
    }
  }

  @Option(
      names = "--system",
      description = "Include system, retry and dead-letter topics, as --json always does")
  private boolean system;

  @Option(
      names = "--sort",
      paramLabel = "COLUMN",
      description = "name (default), or largest first: messages, size, in, out")
  private SortColumn sort = SortColumn.NAME;

  /**
   * Returns the list of topics, each with its {@code usage} on all brokers if that is available.
   */
  public JsonNode fetch(AdminApiClient api) {
    JsonNode answer = api.get("/api/v1/topics", RestFields.of("system", system || api.json));
    if (answer.path("topics") instanceof ArrayNode topics) {
      addUsage(api, topics);
      List<JsonNode> sorted =
          topics
              .valueStream()
              .sorted(
                  Comparator.comparingDouble(it -> -it.path("usage").path(sort.member).asDouble(0)))
              .toList();
      topics.removeAll().addAll(sorted);
      if (!system && !api.json && hasDeadLetterTopics(api)) {
        api.err().println("mq: dead-letter topics exist, but are listed only with --system");
      }
    }
    return answer;
  }

  private static boolean hasDeadLetterTopics(AdminApiClient api) {
    JsonNode found = api.get("/api/v1/topics", RestFields.of("system", true, "search", "%DLQ%"));
    return !found.path("topics").isEmpty();
  }

  private void addUsage(AdminApiClient api, ArrayNode topics) {
    if (sort == SortColumn.NAME) {
      api.missingBrokers.tolerate();
    }
    try {
      JsonNode usage = api.get("/api/v1/topic-usage").path("topics");
      topics.forEach(
          topic -> ((ObjectNode) topic).set("usage", usage.get(topic.path("name").asString())));
    } catch (CliException e) {
      if (sort != SortColumn.NAME) {
        throw e;
      }
      // The names are still useful if a broker is down.
      api.err().println("Sizes and rates are unavailable: " + e.getMessage());
    }
  }
}
