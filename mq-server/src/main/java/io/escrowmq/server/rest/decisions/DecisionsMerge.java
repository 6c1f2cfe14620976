package io.escrowmq.server.rest.decisions;

import io.escrowmq.server.rest.BrokerResponse;
import io.escrowmq.server.rest.MergeFunction;
import io.escrowmq.server.rest.ScatterGather;
import io.escrowmq.server.rest.decisions.DecisionsController.BulkDecisionRequest;
import io.escrowmq.server.rest.decisions.DecisionsController.Result;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Sends a bulk decision to one broker after another. Each broker decides the transactions that it
 * stores, and only the handles that it does not know go to the next broker.
 */
public final class DecisionsMerge implements MergeFunction {

  private static final String NOT_FOUND = "TRANSACTION_NOT_FOUND";

  @Override
  public BrokerResponse merge(ScatterGather request) {
    BulkDecisionRequest decision = request.body(BulkDecisionRequest.class);
    if (Boolean.TRUE.equals(decision.preview()) && decision.all() != null) {
      return MergeFunction.ConcatenatedPages.page(
          request.brokers(),
          decision.cursor(),
          (broker, cursor) ->
              request
                  .withBody(
                      withHandles(decision, decision.handles(), cursor.isEmpty() ? null : cursor))
                  .send(broker));
    }
    List<String> unknown = new ArrayList<>(orEmpty(decision.handles()));
    List<BrokerResponse> responses = new ArrayList<>();
    List<Result> parts = new ArrayList<>();
    for (String broker : request.brokers()) {
      BrokerResponse response = request.withBody(withHandles(decision, unknown, null)).send(broker);
      if (!response.ok()) {
        return response;
      }
      Result part = response.read(Result.class);
      responses.add(response);
      parts.add(part);
      if (part.applied()) {
        unknown.retainAll(
            orEmpty(part.refused()).stream()
                .filter(it -> it.code().equals(NOT_FOUND))
                .map(BulkDecisionRunner.Refusal::handle)
                .toList());
      } else {
        unknown.removeAll(orEmpty(part.handles()));
      }
      if (unknown.isEmpty() || part.left() != null) {
        break;
      }
    }
    return BrokerResponse.merged(sum(parts, unknown), responses);
  }

  private static BulkDecisionRequest withHandles(
      BulkDecisionRequest it, @Nullable List<String> handles, @Nullable String cursor) {
    return new BulkDecisionRequest(
        it.decision(), it.all(), handles, it.preview(), it.reason(), it.operator(), cursor);
  }

  /** Adds up the results; {@code unknown} are the handles that no broker has recognized. */
  private static Result sum(List<Result> parts, List<String> unknown) {

    if (!parts.getLast().applied()) {
      return Result.ofPreview(concat(parts, Result::kinds), concat(parts, Result::handles), null);
    }
    List<BulkDecisionRunner.Refusal> refused = concat(parts, Result::refused);
    refused.removeIf(it -> it.code().equals(NOT_FOUND));
    List<String> left = concat(parts, Result::left);
    if (left.isEmpty()) {
      unknown.forEach(it ->
          refused.add(
              new BulkDecisionRunner.Refusal(it, NOT_FOUND, "There is no transaction " + it)));
    } else {
      left.addAll(unknown); // the remaining brokers were not called
    }
    long repeated = total(parts, Result::repeated);
    long proposed = total(parts, Result::proposed);
    return Result.ofDecision(total(parts, Result::count), repeated, proposed, refused, left);
  }

  private static long total(List<Result> parts, Function<Result, @Nullable Long> metric) {
    return parts.stream().mapToLong(it -> Objects.requireNonNullElse(metric.apply(it), 0L)).sum();
  }

  private static <T> List<T> concat(List<Result> parts, Function<Result, @Nullable List<T>> list) {
    List<T> all = new ArrayList<>();
    parts.forEach(it -> all.addAll(orEmpty(list.apply(it))));
    return all;
  }

  private static <T> List<T> orEmpty(@Nullable List<T> list) {
    return list == null ? List.of() : list;
  }
}
