package io.escrowmq.commandline.rest;

import java.util.Map;
import picocli.CommandLine.Option;
import tools.jackson.databind.JsonNode;

/** The option {@code --limit} of a command that lists entries which the server returns in pages. */
public final class LimitOption {

  @Option(
      names = "--limit",
      paramLabel = "N",
      defaultValue = "100",
      description = "Maximum number of entries (${DEFAULT-VALUE})")
  private int limit;

  /** Reads pages up to the limit; {@link PagedQueries#fetchAll} describes the parameters. */
  public JsonNode fetch(
      AdminApiClient api, String path, Map<String, Object> query, String list, int maxPage) {
    return PagedQueries.fetchAll(api, path, query, list, limit, maxPage);
  }
}
