package io.escrowmq.commandline.text;

import io.escrowmq.spi.storage.OwnCommand;
import java.io.PrintWriter;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import tools.jackson.databind.JsonNode;

/** Prints a page of a group's waiting keys. */
public final class WaitingKeyReport {

  private static final int MAX_EXCEPTION_LENGTH = 160;

  private WaitingKeyReport() {}

  /** Prints the keys, and the commands for the first of them. */
  public static void print(String group, JsonNode page, PrintWriter out) {
    new ConsoleTable(
            "KEY", "TOPIC", "QUEUE", "OFFSET", "STATE", "WAITING", "AGE", "FAILURES", "EXCEPTION")
        .rows(page.path("keys"), WaitingKeyReport::row)
        .print(out);
    page.path("keys").valueStream().limit(1).forEach(it -> printCommands(group, it, out));
    if (page.has("nextCursor")) {
      out.println(
          OwnCommand.in(
              "%s keys wait; the next page: ./mq group keys %s --cursor %s"
                  .formatted(page.path("total"), group, page.path("nextCursor").asString())));
    }
  }

  /** Returns the last exception of a key's first message in one line; empty if it is unknown. */
  static String exception(JsonNode key) {
    String text =
        Stream.of("exceptionClass", "exceptionMessage")
            .map(it -> key.path(it).asString(""))
            .filter(it -> !it.isEmpty())
            .collect(Collectors.joining(": "));
    return TerminalText.singleLine(
        text.length() > MAX_EXCEPTION_LENGTH
            ? text.substring(0, MAX_EXCEPTION_LENGTH) + "..."
            : text);
  }

  private static List<?> row(JsonNode key) {
    return List.of(
        key.path("key").asString("-"),
        key.path("topic").asString(),
        GroupReport.queue(key),
        key.path("offset").asLong(),
        key.path("cause").asString().toLowerCase(Locale.ROOT)
            + (key.path("blocked").asBoolean() ? ", blocked" : ""),
        key.path("waiting").asLong(),
        key.has("ageMs") ? JsonText.age(key.path("ageMs")) : "-",
        key.path("failures").asLong(),
        exception(key));
  }

  private static void printCommands(String group, JsonNode key, PrintWriter out) {
    String broker = key.has("broker") ? " --broker " + key.path("broker").asString() : "";
    String message =
        "%s %s%s --queue %s --offset %s"
            .formatted(
                group, key.path("topic").asString(), broker, key.path("queue"), key.path("offset"));
    String cause = key.path("cause").asString();
    if (key.has("retryAt")) {
      out.println(OwnCommand.in("  to retry the first key now: ./mq group retry " + message));
    }
    if (cause.equals("DEAD") && key.has("letter")) {
      out.println(
          OwnCommand.in(
              "  to resend the first key's letter: ./mq dead-letter resend %s %s-%s%s"
                  .formatted(group, key.at("/letter/queue"), key.at("/letter/offset"), broker)));
    }
    if (!cause.equals("RESIZE")) {
      out.println(OwnCommand.in("  to skip the first key's message: ./mq group skip " + message));
    }
  }
}
