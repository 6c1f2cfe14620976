package io.escrowmq.server.rest.configuration;

import io.escrowmq.server.rest.BrokerResponse;
import io.escrowmq.server.rest.MergeFunction;
import io.escrowmq.server.rest.ScatterGather;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Until the catalog is active, applies a file on all brokers, after all of them have validated it.
 */
final class ApplyMerge implements MergeFunction {

  @Override
  public BrokerResponse merge(ScatterGather request) {
    BrokerResponse preview = combine(request.sendToAll(Map.of("preview", "true")));
    if (!preview.ok() || request.isPreview()) {
      return preview;
    }
    request
        .body(ConfigurationRequest.class)
        .requireConfirmed(preview.read(ConfigurationDiff.class).changes());
    BrokerResponse result = combine(request.sendToAll(Map.of()));
    return result.ok()
        ? result
        : result.withDetail(
            result.text("detail"),
            " Other brokers may have applied the file; './mq diff' shows the remaining changes.");
  }

  /** Compares a file with all brokers. */
  static final class Comparison implements MergeFunction {
    @Override
    public BrokerResponse merge(ScatterGather request) {
      return combine(request.sendToAll(Map.of()));
    }
  }

  private static BrokerResponse combine(Map<String, BrokerResponse> responses) {
    Map<String, Map<String, ConfigurationChange>> changes = new LinkedHashMap<>();
    List<ConfigurationDiff> diffs = new ArrayList<>();
    for (Map.Entry<String, BrokerResponse> response : responses.entrySet()) {
      if (!response.getValue().ok()) {
        return response.getValue();
      }
      diffs.add(response.getValue().read(ConfigurationDiff.class));
      diffs
          .getLast()
          .changes()
          .forEach(it ->
              changes
                  .computeIfAbsent(it.title(), _ -> new LinkedHashMap<>())
                  .put(response.getKey(), it));
    }
    return BrokerResponse.merged(
        new ConfigurationDiff(
            changes.values().stream()
                .map(it -> ConfigurationChange.merge(it, diffs.size()))
                .toList(),
            diffs.stream().flatMap(it -> it.unlisted().stream()).distinct().toList(),
            diffs.stream().flatMap(it -> it.notes().stream()).distinct().toList(),
            diffs.stream().allMatch(ConfigurationDiff::complete)),
        responses.values());
  }
}
