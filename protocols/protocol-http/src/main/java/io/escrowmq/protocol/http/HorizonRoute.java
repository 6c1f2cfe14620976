package io.escrowmq.protocol.http;

import io.escrowmq.http.api.HttpProblemException;
import io.escrowmq.protocol.http.shard.ShardOperations;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Reports the age of the oldest message that a group can still receive, so that consumers can clean
 * their inbox. Fails unless every shard answers, because a partial result would be too young.
 */
record HorizonRoute(HttpListenerContext node) {

  CompletionStage<RouteResponse> horizon(RoutedRequest request, ByteBuffer body) {
    request.queryParameters().refuseOthers(Set.of("topic"), "");
    Set<String> topics = Set.copyOf(request.queryParameters().all("topic"));
    if (topics.isEmpty() || topics.stream().anyMatch(it -> it.isBlank() || it.contains(","))) {
      throw HttpProblemException.invalid(
          "'topic' is missing, empty or a list",
          "Repeat the parameter for each topic of the group.");
    }
    int shards = node.router().brokers().size();
    if (shards < node.context().routes().shardCount()) {
      throw HttpProblemException.invalid(
          "This port does not serve all shards", "Ask at a server's escrowmq.http.port.");
    }
    var query = new ShardOperations.HorizonQuery(request.pathVariable("group"), topics);
    CompletableFuture<Long> ageMs = CompletableFuture.completedFuture(0L);
    for (int shard = 0; shard < shards; shard++) {
      ageMs =
          ageMs.thenCombine(
              node.router().callWhenServed(shard, ShardOperations.HORIZON, request.caller(), query),
              Math::max);
    }
    return ageMs.thenApply(it -> RouteResponse.json(200, Map.of("ageMs", it)));
  }
}
