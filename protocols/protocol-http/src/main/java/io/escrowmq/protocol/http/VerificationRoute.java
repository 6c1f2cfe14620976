package io.escrowmq.protocol.http;

import io.escrowmq.http.api.HttpProblemException;
import io.escrowmq.http.api.routing.ShardResults;
import io.escrowmq.json.reader.JsonObject;
import io.escrowmq.protocol.http.routing.BrokerRouter;
import io.escrowmq.protocol.http.shard.ShardOperations;
import io.escrowmq.spi.protocol.checkpoints.VerificationServices.Check;
import io.escrowmq.spi.protocol.checkpoints.VerificationServices.Result;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.regex.Pattern;
import java.util.stream.IntStream;

/**
 * Passes the report of {@code escrow_verify} to every shard, and returns the shards' next checks. A
 * shard that is not served repeats its check later, so the request fails only if all shards do.
 */
record VerificationRoute(BrokerRouter router) {

  private static final Pattern DATABASE = Pattern.compile("[0-9a-f]{32}");
  private static final Pattern RESULT = Pattern.compile("[0-9a-f]{32}(:[0-9]{1,18}){3}");

  /** The next argument of {@code escrow_verify}. */
  record Checks(String database, List<Check> checks) {}

  CompletionStage<RouteResponse> verify(RoutedRequest request, ByteBuffer body) {
    JsonObject fields = HttpJson.readObject(body);
    String report = fields.text("report");
    fields.rejectUnknownMembers();
    ShardOperations.Verification call = parse(request.pathVariable("group"), report);
    List<CompletableFuture<List<Check>>> shards =
        IntStream.range(0, router.brokers().size())
            .mapToObj(it -> router.call(it, ShardOperations.VERIFY, request.caller(), call))
            .toList();
    return CompletableFuture.allOf(shards.toArray(CompletableFuture[]::new))
        .handle((_, failure) -> {
          var served = shards.stream().filter(it -> !it.isCompletedExceptionally()).toList();
          if (failure != null && served.isEmpty()) {
            throw ShardResults.unwrap(failure);
          }
          List<Check> checks = served.stream().flatMap(it -> it.join().stream()).toList();
          return RouteResponse.json(200, new Checks(call.database(), checks));
        });
  }

  private static ShardOperations.Verification parse(String group, String report) {
    List<String> words = List.of(report.split(" ", -1));
    List<String> results = words.subList(1, words.size());
    if (!DATABASE.matcher(words.getFirst()).matches()
        || !results.stream().allMatch(RESULT.asMatchPredicate())) {
      throw HttpProblemException.invalid(
          "'report' is not a result of escrow_verify", "Pass the procedure's result unchanged.");
    }
    return new ShardOperations.Verification(
        group, words.getFirst(), results.stream().map(VerificationRoute::parseResult).toList());
  }

  private static Result parseResult(String text) {
    String[] parts = text.split(":", -1);
    return new Result(
        parts[0], Long.parseLong(parts[1]), Long.parseLong(parts[2]), Long.parseLong(parts[3]));
  }
}
