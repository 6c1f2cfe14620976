package io.escrowmq.commandline;

import io.escrowmq.spi.storage.OwnCommand;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import tools.jackson.databind.JsonNode;

@Command(name = "group", description = "Manages consumer groups.")
final class GroupCommand extends Noun {

  @Command(name = "list", description = "Lists all groups.")
  int list(@Mixin Connection connection) {
    JsonNode answer = connection.get("/api/v1/groups");
    return connection.print(
        answer,
        new Table("GROUP", "MEMBERS", "LAG")
            .rows(
                answer.path("groups"),
                group ->
                    List.of(
                        group.path("name").asString(),
                        group.path("members").size(),
                        group.path("lag").isNumber() ? group.path("lag").asLong() : "-")));
  }

  @Command(name = "describe", description = "Shows a group, its members and its offset in each queue.")
  int describe(@Mixin Connection connection, @Parameters(paramLabel = "GROUP") String group) {
    JsonNode answer = connection.get(path(group));
    return connection.print(
        answer,
        out -> {
          out.println(
              "%s: %s members, %s messages behind"
                  .formatted(group, answer.path("members").size(), answer.path("lag")));
          if (answer.path("streamApplication").asBoolean(false)) {
            out.println(
                OwnCommand.in(
                    "  it is a stream application: './mq streams show " + group + "' tells more"));
          }
          long waiting = answer.path("waitingForRetry").asLong();
          if (waiting > 0) {
            out.println("  " + waiting + " of these failed and wait for another attempt");
          }
          answer.path("members").forEach(member -> out.println("  " + member.asString()));
          answer
              .path("sharedClientIds")
              .forEach(id ->
                  out.println(
                      "  "
                          + id.asString()
                          + " is the id of several clients: each gets the messages of all. Give each"
                          + " an instance name of its own."));
          new Table("TOPIC", "QUEUE", "OFFSET", "MAX OFFSET", "LAG")
              .rows(answer.path("queues"), "topic", "queue", "committed", "maxOffset", "lag")
              .print(out);
        });
  }

  static final class Place {

    @Option(names = "--earliest", description = "Start at the oldest available message")
    boolean earliest;

    @Option(names = "--latest", description = "Start at the next new message")
    boolean latest;

    @Option(
        names = "--at",
        paramLabel = "TIME",
        description = "Start at the first message stored at or after this time, for example" + " 2026-12-01T00:00:00Z")
    @Nullable String at;
  }

  @Command(
      name = "reset",
      description = {
        "Resets a group's offsets in a topic, so that messages are redelivered or skipped.",
        "First shows how many and asks for confirmation."
      })
  int reset(
      @Mixin Connection connection,
      @Mixin Change change,
      @Parameters(index = "0", paramLabel = "GROUP") String group,
      @Parameters(index = "1", paramLabel = "TOPIC") String topic,
      @ArgGroup(multiplicity = "1") Place place) {
    String to = place.earliest ? "EARLIEST" : place.latest ? "LATEST" : "TIME";
    Map<String, Object> wish =
        Fields.of("topic", topic, "to", to, "at", place.at, "reason", change.reason);
    String path = path(group) + "/offset-resets";
    wish.put("preview", true);
    JsonNode preview = connection.send("POST", path, wish);
    if (change.preview) {
      return moved(connection, preview, group + " would get", topic);
    }
    if (!change.yes) {
      String question =
          "%s gets %s messages of %s again and skips %s unread ones: go on?"
              .formatted(group, preview.path("again"), topic, preview.path("skipped"));
      Confirmation.require(question, group + " was not moved");
      wish.put("expected", preview.path("skipped").asLong());
    }
    wish.put("preview", false);
    return moved(connection, connection.send("POST", path, wish), group + " gets", topic);
  }

  private static int moved(Connection connection, JsonNode answer, String begin, String topic) {
    return connection.print(
        answer,
        out -> {
          out.println(
              "%s %s messages of %s again, %s unread ones are skipped"
                  .formatted(begin, answer.path("again"), topic, answer.path("skipped")));
          new Table("QUEUE", "FROM", "TO")
              .rows(answer.path("queues"), "queue", "from", "to")
              .print(out);
        });
  }

  @Command(
      name = "delete",
      description = {
        "Deletes a group that has no active consumers, including its dead letters.",
        "First shows what would be lost and asks for confirmation."
      })
  int delete(
      @Mixin Connection connection,
      @Mixin Change change,
      @Parameters(paramLabel = "GROUP") String group) {
    JsonNode loss = connection.send("DELETE", path(group) + "?preview=true", null);
    String what =
        "%s with %s dead letters and %s messages that wait for another attempt"
            .formatted(group, loss.path("deadLetters"), loss.path("waitingForRetry"));
    if (change.preview) {
      return connection.print(loss, "would delete " + what);
    }
    Map<String, Object> query = Fields.of("reason", change.reason);
    if (!change.yes) {
      Confirmation.require("delete " + what + "?", group + " was not deleted");
      query.put("expected", loss.path("messages").asLong());
    }
    connection.send("DELETE", path(group) + Connection.text(query), null);
    return connection.done("deleted " + what);
  }

  private static String path(String group) {
    return "/api/v1/groups/" + Connection.encode(group);
  }
}
