package io.escrowmq.server.rest.decisions;

import io.escrowmq.server.rest.BrokerResponse;
import io.escrowmq.server.rest.BrokerResponses;
import io.escrowmq.server.rest.ClusterCursor;
import io.escrowmq.server.rest.MergeFunction;
import io.escrowmq.server.rest.ScatterGather;
import io.escrowmq.server.rest.decisions.DecisionsController.BulkDecisionRequest;
import io.escrowmq.server.rest.decisions.DecisionsController.Result;
import io.escrowmq.server.rest.decisions.SelectedTransactions.GroupCount;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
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
      return previewAll(request, decision);
    }
    List<String> unknown = new ArrayList<>(orEmpty(decision.handles()));
    Map<String, BrokerResponse> responses = new LinkedHashMap<>();
    List<Result> parts = new ArrayList<>();
    for (String broker : request.brokers()) {
      BrokerResponse response = request.withBody(withHandles(decision, unknown, null)).send(broker);
      responses.put(broker, response);
      if (!response.ok()) {
        continue;
      }
      Result part = response.read(Result.class);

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
    return result(new BrokerResponses(responses), parts, unknown);
  }

  /** A missing broker matters only if it may have one of the transactions. */
  private static BrokerResponse result(
      BrokerResponses responses, List<Result> parts, List<String> unknown) {
    List<String> _ = responses.answering();
    Result sum = sum(parts, unknown);
    if (!unknown.isEmpty() && !responses.missing().isEmpty()) {
      String broker = responses.missing().getFirst();
      BrokerResponse failure = responses.of(broker);
      return failure.withDetail(
          "%s transactions are done, but %s may be on broker %s: %s"
              .formatted(
                  sum.applied() ? sum.count() : 0, unknown.size(), broker, failure.text("detail")),
          " Then repeat the request: decisions that were already made are kept.");
    }
    return BrokerResponse.merged(sum, responses.byBroker().values());
  }

  private static BrokerResponse previewAll(ScatterGather request, BulkDecisionRequest decision) {
    BrokerResponses pages =
        ClusterCursor.parse(request.brokers(), decision.cursor())
            .gather((broker, cursor) ->
                request
                    .withBody(
                        withHandles(decision, decision.handles(), cursor.isEmpty() ? null : cursor))
                    .send(broker))
            .requireAll();
    return pages.merged(
        preview(List.copyOf(pages.bodies(Result.class).values()), ClusterCursor.after(pages)));
  }

  private static Result preview(List<Result> parts, @Nullable String cursor) {
    Map<List<Object>, GroupCount> kinds = new LinkedHashMap<>();
    concat(parts, Result::kinds)
        .forEach(it ->
            kinds.merge(
                List.of(it.producerGroup(), it.topic(), it.state()),
                it,
                (a, b) ->
                    new GroupCount(
                        a.producerGroup(),
                        a.topic(),
                        a.state(),
                        a.count() + b.count(),
                        Collections.min(List.of(a.oldestAt(), b.oldestAt())),
                        Collections.max(List.of(a.newestAt(), b.newestAt())))));
    return Result.ofPreview(
        kinds.values().stream()
            .sorted(
                Comparator.comparingLong(GroupCount::count)
                    .reversed()
                    .thenComparing(GroupCount::producerGroup))
            .toList(),
        concat(parts, Result::handles),
        cursor);
  }

  private static BulkDecisionRequest withHandles(
      BulkDecisionRequest it, @Nullable List<String> handles, @Nullable String cursor) {
    return new BulkDecisionRequest(
        it.decision(), it.all(), handles, it.preview(), it.reason(), it.operator(), cursor);
  }

  /** Adds up the results; {@code unknown} are the handles that no broker has recognized. */
  private static Result sum(List<Result> parts, List<String> unknown) {

    if (!parts.getLast().applied()) {
      return preview(parts, null);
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
