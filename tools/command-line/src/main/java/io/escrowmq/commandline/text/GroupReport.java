package io.escrowmq.commandline.text;

import io.escrowmq.spi.storage.OwnCommand;
import java.io.PrintWriter;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import tools.jackson.databind.JsonNode;

/** Prints the responses of the routes for consumer groups. */
public final class GroupReport {

  private GroupReport() {}

  /** Describes the messages that a rebuild reads, and those that are no longer stored. */
  public static String rebuildSources(JsonNode rebuild) {
    String topics =
        rebuild
            .path("topics")
            .valueStream()
            .map(it ->
                "%s messages of %s (%s)"
                    .formatted(
                        it.path("stored").asLong(),
                        it.path("topic").asString(),
                        it.has("completeSince")
                            ? "%s messages from before %s are no longer stored, so their effects are lost"
                                .formatted(
                                    it.path("missing").asLong(),
                                    it.path("completeSince").asString())
                            : "none is missing"))
            .collect(Collectors.joining(", "));
    return (topics.isEmpty() ? "its topics" : topics)
        + (rebuild.path("pending").asBoolean()
            ? "; the rebuild already waits for the application"
            : "");
  }

  public static void printList(JsonNode list, PrintWriter out) {
    new ConsoleTable("GROUP", "MEMBERS", "LAG")
        .rows(
            list.path("groups"),
            group ->
                List.of(
                    group.path("name").asString(),
                    group.path("members").size(),
                    number(group.path("lag"))))
        .print(out);
    printMissingBrokers(list, out);
  }

  /** Prints a group with the first page of its waiting keys, which may be missing. */
  public static void printDetails(JsonNode group, JsonNode keys, PrintWriter out) {
    String name = group.path("name").asString();
    out.println(
        "%s: %s members, %s messages behind"
            .formatted(name, group.path("members").size(), group.path("lag")));
    long waiting = group.path("waitingForRetry").asLong();
    if (waiting > 0) {
      out.println("  " + waiting + " of these failed and are waiting for a retry");
    }
    cause(group, keys.at("/keys/0"))
        .ifPresent(cause -> out.println(OwnCommand.in("  cause: " + cause)));
    if (group.path("lagMs").asLong(0) > 0) {
      out.println("  age of the oldest unconsumed message: " + JsonText.age(group.path("lagMs")));
    }
    if (group.path("streamApplication").asBoolean(false)) {
      out.println(
          OwnCommand.in(
              "  it is a stream application: './mq streams show " + name + "' shows details"));
    } else if (group.has("settings")) {
      out.println("  settings: " + settings(group.path("settings")));
    }
    if (group.path("members").isEmpty() && group.path("active").asBoolean(false)) {
      out.println("  in use by consumers without membership, such as HTTP clients");
    }
    group.path("members").forEach(member -> out.println("  " + member.asString()));
    group
        .path("sharedClientIds")
        .forEach(id ->
            out.println(
                "  "
                    + id.asString()
                    + " is the id of several clients, which all receive the same messages. Give each client its own instance name."));
    new ConsoleTable(
            "TOPIC",
            "QUEUE",
            "OFFSET",
            "MAX OFFSET",
            "LAG",
            "AGE",
            "IN FLIGHT",
            "RETRYING",
            "OWNER")
        .rows(group.path("queues"), GroupReport::row)
        .print(out);
    group
        .path("queues")
        .valueStream()
        .filter(it -> it.has("blockedBy"))
        .forEach(it -> printBlocker(name, it, out));
    if (!keys.path("keys").isEmpty()) {
      out.println(
          "waiting keys: %s, with %s waiting messages"
              .formatted(keys.path("total"), group.at("/waitingKeys/messages")));
      WaitingKeyReport.print(name, keys, out);
    }
    group.path("resizeWaits").forEach(it -> out.println(OwnCommand.in(resizeWait(it))));
    printMissingBrokers(group, out);
  }

  private static String resizeWait(JsonNode wait) {
    String until =
        switch (wait.path("reason").asString()) {
          case "TRANSACTIONS" -> "the earlier transactions are decided; see './mq tx list'";
          case "SHARD" ->
              "the shards " + wait.path("shards") + " have applied the resize and can be read";
          default -> "the group has finished " + wait.path("remaining") + " earlier messages";
        };
    return "Topic %s was resized. To keep each key's order, newer messages wait until %s."
        .formatted(wait.path("topic").asString(), until);
  }

  public static String settings(JsonNode settings) {
    String delays =
        settings
            .path("retryDelaysMs")
            .valueStream()
            .map(it -> exact(it.asLong()))
            .collect(Collectors.joining(","));
    return settings.path("maxRetries")
        + " retries, "
        + (delays.isEmpty() ? "default delays" : "delays " + delays)
        + (settings.path("ordered").asBoolean(false) ? ", ordered" : "")
        + settings
            .path("attributes")
            .propertyStream()
            .map(it -> ", " + it.getKey() + "=" + it.getValue().asString())
            .collect(Collectors.joining());
  }

  /** Returns a queue's number, with its broker if the response combines several. */
  public static String queue(JsonNode queue) {
    return (queue.has("broker") ? queue.path("broker").asString() + "/" : "") + queue.path("queue");
  }

  private static String exact(long ms) {
    return ms % 1_000 == 0
        ? Duration.ofMillis(ms).toString().substring("PT".length()).toLowerCase(Locale.ROOT)
        : ms + "ms";
  }

  private static Optional<String> cause(JsonNode group, JsonNode firstKey) {
    String exception = WaitingKeyReport.exception(firstKey);
    String detail = exception.isEmpty() ? "" : ": " + exception;
    long blocked = group.at("/waitingKeys/blocked").asLong(0);
    return Optional.ofNullable(
        switch (group.path("cause").asString("")) {
          case "PAUSED" ->
              "paused since %s; './mq group resume %s' continues"
                  .formatted(group.path("pausedAt").asString(), group.path("name").asString());
          case "DEPENDENCY_DOWN" -> outage(group.path("outage"));
          case "NO_MEMBER" -> "no consumers";
          case "BLOCKED" ->
              (blocked == 0
                      ? "blocked; ordered consumption has stopped at a message"
                      : "blocked; messages wait behind "
                          + blocked
                          + (blocked == 1 ? " blocked key" : " blocked keys"))
                  + detail;
          case "FAILING" ->
              firstKey.path("failures").asInt(0) == 0
                  ? "failing; messages are being retried"
                  : "failing; keys wait for their retries" + detail;
          case "SLOW" -> "slow; the consumers do not keep up";
          default -> null;
        });
  }

  private static String outage(JsonNode outage) {
    return Stream.of(
            "waiting for a dependency since " + outage.path("since").asString(),
            outage.path("exceptionClass").asString(""),
            outage.path("exceptionMessage").asString(""))
        .filter(it -> !it.isEmpty())
        .collect(Collectors.joining(": "));
  }

  private static List<?> row(JsonNode queue) {
    return List.of(
        queue.path("topic").asString(),
        queue(queue),
        number(queue.path("committed")),
        number(queue.path("maxOffset")),
        number(queue.path("lag")),
        queue.has("lagMs") ? JsonText.age(queue.path("lagMs")) : "-",
        number(queue.path("inFlight")),
        number(queue.path("retrying")),
        queue.path("owner").asString("-"));
  }

  private static void printBlocker(String group, JsonNode queue, PrintWriter out) {
    String topic = queue.path("topic").asString();
    long offset = queue.at("/blockedBy/offset").asLong();
    int failures = queue.at("/blockedBy/failures").asInt();
    String where =
        topic
            + (queue.has("broker") ? " --broker " + queue.path("broker").asString() : "")
            + " --queue "
            + queue.path("queue");
    out.println(
        "queue %s of %s is blocked at offset %s%s"
            .formatted(
                queue(queue),
                topic,
                offset,
                failures == 0 ? "" : " (failed attempts: " + failures + ")"));
    out.println(
        OwnCommand.in(
            "  to see the message: ./mq message tail %s --offset %s --limit 1"
                .formatted(where, offset)));
    out.println(
        OwnCommand.in(
            "  to skip it: ./mq group skip %s %s --offset %s".formatted(group, where, offset)));
  }

  public static void printMissingBrokers(JsonNode answer, PrintWriter out) {
    answer
        .path("missingBrokers")
        .forEach(it -> out.println("incomplete: broker " + it.asString() + " did not respond"));
  }

  private static Object number(JsonNode value) {
    return value.isNumber() ? (Object) value.asLong() : "-";
  }
}
