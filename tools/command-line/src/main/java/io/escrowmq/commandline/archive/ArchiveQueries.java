package io.escrowmq.commandline.archive;

import io.escrowmq.commandline.rest.AdminApiClient;
import io.escrowmq.commandline.rest.PagedQueries;
import java.util.Map;
import tools.jackson.databind.JsonNode;

/** Fetches all pages of the REST API's lists of archives and archived topics, for all brokers. */
record ArchiveQueries(AdminApiClient api) {

  static final String PATH = "/api/v1/archive";

  private static final int MAX_PAGE = 500;

  JsonNode archives() {
    return all(PATH, Map.of(), "archives");
  }

  JsonNode topics() {
    return all(PATH + "/topics", Map.of(), "topics");
  }

  JsonNode topicsWithUnknown() {
    return all(PATH + "/topics", Map.of("unknown", true), "topics");
  }

  static String topicPath(String topic) {
    return PATH + "/topics/" + AdminApiClient.encode(topic);
  }

  private JsonNode all(String path, Map<String, Object> query, String list) {
    return PagedQueries.fetchAll(api, path, query, list, Integer.MAX_VALUE, MAX_PAGE).path(list);
  }
}
