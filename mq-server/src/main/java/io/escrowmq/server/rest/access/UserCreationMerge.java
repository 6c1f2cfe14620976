package io.escrowmq.server.rest.access;

import io.escrowmq.server.rest.BrokerResponse;
import io.escrowmq.server.rest.MergeFunction;
import io.escrowmq.server.rest.ScatterGather;
import java.util.List;
import java.util.Map;

/**
 * Until the catalog is active, creates a user on all brokers. A broker that has the name already
 * keeps its secret and roles, so its conflict is reported.
 */
final class UserCreationMerge implements MergeFunction {

  @Override
  public BrokerResponse merge(ScatterGather request) {
    Map<String, BrokerResponse> responses = request.sendToAll(Map.of());
    BrokerResponse result = ShardDataChange.result(responses, request.method());
    BrokerResponse conflict =
        responses.values().stream().filter(it -> !it.ok()).findFirst().orElse(null);
    if (!result.ok() || conflict == null) {
      return result;
    }
    List<String> created =
        responses.entrySet().stream()
            .filter(it -> it.getValue().ok())
            .map(Map.Entry::getKey)
            .toList();
    return conflict.withDetail(
        conflict.text("detail") + " on some brokers, and was created only on " + created,
        " An update with the secret and the roles makes the user equal on all brokers.");
  }
}
