package io.escrowmq.rehearsal.site;

import static io.escrowmq.rehearsal.site.Checks.await;
import static io.escrowmq.rehearsal.site.Checks.require;

import java.nio.file.Files;
import java.util.List;
import java.util.function.Predicate;
import tools.jackson.databind.JsonNode;

/** Production's open recovery events, and the operator's commands for them. */
public final class RecoveryEvents {
  private final ServerCluster servers;

  public RecoveryEvents(Site site) {
    this.servers = site.servers();
  }

  private List<JsonNode> list() throws Exception {
    return servers
        .get(servers.first(), "recovery-events")
        .required("items")
        .valueStream()
        .filter(event -> !event.required("state").asString().equals("CLOSED"))
        .toList();
  }

  public void requireNone() throws Exception {
    List<JsonNode> events = list();
    require("no recovery event is open " + events, events.isEmpty());
  }

  /** Waits until there are events of a kind, and all of them meet the condition. */
  public List<JsonNode> awaitAll(String kind, String claim, Predicate<JsonNode> condition)
      throws Exception {
    await(
        "the event " + kind + " " + claim,
        () -> {
          List<JsonNode> events = ofKind(kind);
          return !events.isEmpty() && events.stream().allMatch(condition);
        },
        () -> ": " + list());
    List<JsonNode> events = ofKind(kind);
    events.forEach(event -> Progress.print("  " + event));
    return events;
  }

  /** Waits until the rewinds of the broker's store report at least this many resent messages. */
  public void awaitResent(long messages) throws Exception {
    await(
        "the events report at least " + messages + " resent messages",
        () ->
            ofKind("BROKER_REWOUND").stream()
                    .mapToLong(
                        event -> event.required("repaired").path("MESSAGES_RESENT").asLong(0))
                    .sum()
                >= messages,
        () -> ": " + list());
  }

  /** Returns the open events of a kind, such as {@code BROKER_REWOUND}. */
  public List<JsonNode> ofKind(String kind) throws Exception {
    return list().stream().filter(event -> event.required("kind").asString().equals(kind)).toList();
  }

  /** Whether an event leaves no message and no period to a person, except parked transactions. */
  public static boolean needsNoPerson(JsonNode event) {
    return event.required("unresolvedMessages").asLong() == 0
        && event.required("heldMessages").asLong() == 0
        && event
            .required("unrepaired")
            .valueStream()
            .allMatch(it -> it.required("subject").asString().startsWith("transaction "));
  }

  /** Returns the column {@code keys} of an event's export, sorted. */
  public List<String> exportKeys(JsonNode event) throws Exception {
    operatorOf(event).follow("export-event");
    // No id, topic or key of the rehearsal contains a comma or a quote.
    List<List<String>> rows =
        Files.readAllLines(servers.first().path("messages.csv")).stream()
            .map(line -> List.of(line.replace("\"", "").split(",", -1)))
            .toList();
    int column = rows.getFirst().indexOf("keys");
    return rows.stream().skip(1).map(row -> row.get(column)).sorted().toList();
  }

  /** Closes events that a drill has checked. Any other event fails the rehearsal. */
  public void close(List<JsonNode> events) throws Exception {
    String listed = servers.first().follow("list-events");
    for (JsonNode event : events) {
      String id = event.required("id").asString();
      require("the operator's list has " + id, listed.contains(id));
      operatorOf(event).follow("close-event");
    }
  }

  private Machine operatorOf(JsonNode event) {
    servers.first().setVariable("EVENT", event.required("id").asString());
    return servers.first();
  }
}
