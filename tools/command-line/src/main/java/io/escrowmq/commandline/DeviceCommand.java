package io.escrowmq.commandline;

import io.escrowmq.commandline.common.ParentCommand;
import io.escrowmq.commandline.rest.AdminApiClient;
import io.escrowmq.commandline.rest.LimitOption;
import io.escrowmq.commandline.rest.PagedQueries;
import io.escrowmq.commandline.text.ConsoleTable;
import io.escrowmq.commandline.text.RestFields;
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
    description = "Manages the sessions of MQTT clients, and retained messages.")
final class DeviceCommand extends ParentCommand {

  private static final String PATH = "/api/v1/devices";
  private static final String SESSION = PATH + "/session";
  private static final String RETAINED = PATH + "/retained";
  private static final int MAX_PAGE = 1000;

  static final class FilterOptions {

    @Option(names = "--id", paramLabel = "TEXT", description = "Prefix of the client id")
    @Nullable String id;

    @Option(
        names = "--connected",
        paramLabel = "true|false",
        arity = "1",
        description = "Only connected, or only disconnected, sessions")
    @Nullable Boolean connected;

    @Mixin LimitOption limit = new LimitOption();
  }

  /** The options that identify one session. */
  static final class SessionOptions {

    @Parameters(paramLabel = "CLIENT_ID")
    String id = "";

    @Option(
        names = "--of",
        paramLabel = "USER",
        description = "The session's user, if authentication is enabled")
    @Nullable String user;

    Map<String, Object> query() {
      return RestFields.of("clientId", id, "user", user);
    }
  }

  @Command(name = "list", description = "Lists connected and disconnected sessions.")
  int list(@Mixin AdminApiClient api, @Mixin FilterOptions filterOptions) {
    Map<String, Object> query =
        RestFields.of("clientId", filterOptions.id, "connected", filterOptions.connected);
    JsonNode answer = filterOptions.limit.fetch(api, PATH, query, "devices", MAX_PAGE);
    return PagedQueries.print(
        api,
        answer,
        new ConsoleTable("CLIENT ID", "USER", "STATE", "SINCE", "FILTERS", "UNACKNOWLEDGED", "LAG")
            .rows(answer.path("devices"), DeviceCommand::cells));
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
  int show(@Mixin AdminApiClient api, @Mixin SessionOptions sessionOptions) {
    JsonNode device = api.get(SESSION, sessionOptions.query());
    return api.print(
        device,
        out -> {
          new ConsoleTable(
                  sessionOptions.id, state(device) + " since " + device.path("since").asString())
              .row("  user", device.path("user").asString("-"))
              .row("  address", device.path("address").asString())
              .row("  session expiry", device.path("expirySeconds").asLong() + " s")
              .row("  unacknowledged", device.path("unacknowledged").asString())
              .row("  lag", device.path("behind").asString())
              .row("  deleted before delivery", device.path("missed").asString())
              .print(out);
          out.println();
          new ConsoleTable("FILTER", "QOS")
              .rows(device.path("filters"), "filter", "qos")
              .print(out);
        });
  }

  @Command(
      name = "end",
      description = {
        "Closes a session's connection, publishes its will and deletes the session.",
        "First shows what would be lost and asks for confirmation."
      })
  int end(
      @Mixin AdminApiClient api,
      @Mixin ChangeOptions changeOptions,
      @Mixin SessionOptions sessionOptions) {
    JsonNode device = api.get(SESSION, sessionOptions.query());
    long pending = device.path("unacknowledged").asLong() + device.path("behind").asLong();
    String what =
        "the session %s with %s filters and up to %s pending messages"
            .formatted(sessionOptions.id, device.path("filters").size(), pending);
    if (changeOptions.preview) {
      return api.print(device, "would end " + what);
    }
    changeOptions.confirmation.require("end " + what + "?", sessionOptions.id + " was not ended");
    Map<String, Object> query = sessionOptions.query();
    query.putAll(RestFields.of("reason", changeOptions.reason));
    JsonNode _ =
        changeOptions.confirmation.withLimit(
            pending,
            expected -> {
              query.put("expected", expected);
              return api.send("DELETE", SESSION + AdminApiClient.queryString(query), null);
            });
    return api.done("ended " + what);
  }

  @Command(name = "list-retained", description = "Lists the paths that have a retained message.")
  int listRetained(
      @Mixin AdminApiClient api,
      @Parameters(
              paramLabel = "FILTER",
              arity = "0..1",
              defaultValue = "#",
              description = "A path or an MQTT topic filter (${DEFAULT-VALUE})")
          String filter,
      @Mixin LimitOption limit) {
    JsonNode answer =
        limit.fetch(api, RETAINED, RestFields.of("filter", filter), "messages", MAX_PAGE);
    return PagedQueries.print(
        api,
        answer,
        new ConsoleTable("PATH", "USER", "BYTES", "SINCE")
            .rows(answer.path("messages"), "path", "user?", "sizeBytes", "since"));
  }

  @Command(
      name = "delete-retained",
      description = {
        "Deletes the retained messages that match a filter, without notifying subscribers.",
        "First shows their number and asks for confirmation."
      })
  int deleteRetained(
      @Mixin AdminApiClient api,
      @Mixin ChangeOptions changeOptions,
      @Parameters(paramLabel = "FILTER", description = "A path or an MQTT topic filter")
          String filter) {
    if (changeOptions.preview || changeOptions.confirmation.prompts()) {
      JsonNode found = api.get(RETAINED, RestFields.of("filter", filter, "limit", 1));
      String what = retainedCount(found.path("total").asLong(), filter);
      if (changeOptions.preview) {
        return api.print(found, "would delete " + what);
      }
      changeOptions.confirmation.require("delete " + what + "?", "nothing was deleted");
    }
    Map<String, Object> query = RestFields.of("filter", filter, "reason", changeOptions.reason);
    JsonNode answer = api.send("DELETE", RETAINED + AdminApiClient.queryString(query), null);
    return api.print(answer, "deleted " + retainedCount(answer.path("deleted").asLong(), filter));
  }

  private static String retainedCount(long count, String filter) {
    return "%s retained %s matching %s"
        .formatted(count, count == 1 ? "message" : "messages", filter);
  }
}
