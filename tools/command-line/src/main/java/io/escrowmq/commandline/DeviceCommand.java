package io.escrowmq.commandline;

import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import tools.jackson.databind.JsonNode;

@Command(
    name = "device",
    description = "Inspects and ends the sessions of MQTT clients.")
final class DeviceCommand extends Noun {

  private static final String PATH = "/api/v1/devices";
  private static final String SESSION = PATH + "/session";
  private static final int MAX_PAGE = 1000;

  static final class Wanted {

    @Option(names = "--id", paramLabel = "TEXT", description = "Prefix of the client id")
    @Nullable String id;

    @Option(
        names = "--connected",
        paramLabel = "true|false",
        arity = "1",
        description = "Only connected, or only disconnected, sessions")
    @Nullable Boolean connected;

    @Option(
        names = "--limit",
        paramLabel = "N",
        defaultValue = "100",
        description = "Maximum number of sessions (${DEFAULT-VALUE})")
    int limit;
  }

  /**
   * The options that identify one session.
   */
  static final class Named {

    @Parameters(paramLabel = "CLIENT_ID")
    String id = "";

    @Option(
        names = "--of",
        paramLabel = "USER",
        description = "The session's user, if authentication is enabled")
    @Nullable String user;

    Map<String, Object> query() {
      return Fields.of("clientId", id, "user", user);
    }
  }

  @Command(name = "list", description = "Lists connected and disconnected sessions.")
  int list(@Mixin Connection connection, @Mixin Wanted wanted) {
    Map<String, Object> query = Fields.of("clientId", wanted.id, "connected", wanted.connected);
    JsonNode answer = Pages.all(connection, PATH, query, "devices", wanted.limit, MAX_PAGE);
    return connection.print(
        answer,
        out -> {
          new Table("CLIENT ID", "USER", "STATE", "SINCE", "FILTERS", "UNACKNOWLEDGED", "BEHIND")
              .rows(answer.path("devices"), DeviceCommand::cells)
              .print(out);
          Pages.more(out, answer);
        });
  }

  private static List<?> cells(JsonNode device) {
    return List.of(
        device.path("clientId").asString(),
        device.path("user").asString("-"),
        state(device),
        device.path("since").asString(),
        device.path("filters").size(),
        device.path("unacknowledged").asLong(),
        device.path("behind").asLong());
  }

  private static String state(JsonNode device) {
    return device.path("connected").asBoolean() ? "connected" : "away";
  }

  @Command(name = "show", description = "Shows a session, its filters and its pending messages.")
  int show(@Mixin Connection connection, @Mixin Named named) {
    JsonNode device = connection.get(SESSION, named.query());
    return connection.print(
        device,
        out -> {
          new Table(named.id, state(device) + " since " + device.path("since").asString())
              .row("  user", device.path("user").asString("-"))
              .row("  address", device.path("address").asString())
              .row("  outlives its connection by", device.path("expirySeconds").asLong() + " s")
              .row("  unacknowledged", device.path("unacknowledged").asString())
              .row("  behind", device.path("behind").asString())
              .row("  deleted before it read them", device.path("missed").asString())
              .print(out);
          out.println();
          new Table("FILTER", "QOS").rows(device.path("filters"), "filter", "qos").print(out);
        });
  }

  @Command(
      name = "end",
      description = {
        "Closes a session's connection, publishes its will and deletes the session.",
        "First shows what would be lost and asks for confirmation."
      })
  int end(@Mixin Connection connection, @Mixin Change change, @Mixin Named named) {
    JsonNode device = connection.get(SESSION, named.query());
    String what =
        "the session %s with %s filters and up to %s messages that wait for it"
            .formatted(
                named.id,
                device.path("filters").size(),
                device.path("unacknowledged").asLong() + device.path("behind").asLong());
    if (change.preview) {
      return connection.print(device, "would end " + what);
    }
    if (!change.yes) {
      Confirmation.require("end " + what + "?", named.id + " was not ended");
    }
    Map<String, Object> query = named.query();
    query.putAll(Fields.of("reason", change.reason));
    connection.send("DELETE", SESSION + Connection.text(query), null);
    return connection.done("ended " + what);
  }
}
