package io.escrowmq.commandline.placement;

import io.escrowmq.commandline.common.CliException;
import io.escrowmq.commandline.rest.AdminApiClient;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import tools.jackson.databind.JsonNode;

/**
 * Reads the placement during a change from any member that responds, because the change can remove
 * the server that the command was given. Not thread-safe.
 */
public final class PlacementSource {

  public static final String PATH = "/api/v1/cluster/placement";

  private static final Pattern LOOPBACK =
      Pattern.compile("https?://(localhost|127\\.[\\d.]+|\\[[0:]+1])([:/].*)?");

  private final AdminApiClient api;

  /** The URLs of the servers; the first one is asked first. */
  private final List<String> servers = new ArrayList<>();

  private long version;
  private String lastFailure = "";

  /**
   * Creates a source that never goes back behind {@code started}.
   *
   * @param started the placement just after the change
   */
  PlacementSource(AdminApiClient api, JsonNode started) {
    this.api = api;
    this.version = started.path("version").asLong();
    servers.add(api.base());
    addServers(started);
  }

  /** Returns an up-to-date report; empty if no server has one now. */
  Optional<JsonNode> read() {
    for (int tried = 0; tried < servers.size(); tried++) {
      Optional<JsonNode> report = readFrom(servers.getFirst());
      if (report.isPresent()) {
        version = report.get().path("version").asLong();
        addServers(report.get());
        if (isLeaving(report.get())) {
          // A removed server may never learn that the change has ended.
          Collections.rotate(servers, -1);
        }
        return report;
      }
      Collections.rotate(servers, -1);
    }
    return Optional.empty();
  }

  /** Returns the reason why the last server that was asked had no report. */
  String lastFailure() {
    return lastFailure;
  }

  private Optional<JsonNode> readFrom(String server) {
    try {
      JsonNode report = api.getFrom(server, PATH);
      if (!report.path("shards").isEmpty() && report.path("version").asLong() >= version) {
        return Optional.of(report);
      }
      lastFailure = server + " has not learnt of the change";
    } catch (CliException e) {
      lastFailure = server + ": " + e.getMessage();
    }
    return Optional.empty();
  }

  private static boolean isLeaving(JsonNode report) {
    return report
        .path("members")
        .valueStream()
        .noneMatch(it ->
            it.path("server").equals(report.path("server")) && !it.path("leaving").asBoolean());
  }

  /**
   * Keeps the scheme, so that credentials stay encrypted. A loopback address of a remote cluster is
   * skipped, because it would name this machine.
   */
  private void addServers(JsonNode report) {
    String given = api.base();
    String scheme = given.regionMatches(true, 0, "https:", 0, 6) ? "https://" : "http://";
    for (JsonNode member : report.path("members")) {
      String http = member.path("http").asString("");
      String url = scheme + http;
      boolean foreign = LOOPBACK.matcher(url).matches() && !LOOPBACK.matcher(given).matches();
      if (!http.isEmpty() && !foreign && !servers.contains(url)) {
        servers.add(url);
      }
    }
  }
}
