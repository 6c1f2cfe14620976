package io.escrowmq.server.rest.messages;

import io.escrowmq.broker.lookup.LookupQuery;
import io.escrowmq.broker.lookup.SearchGap;
import io.escrowmq.server.rest.BrokerResponse;
import io.escrowmq.server.rest.BrokerResponses;
import io.escrowmq.server.rest.MergeFunction;
import io.escrowmq.server.rest.ScatterGather;
import io.escrowmq.server.rest.messages.LookupView.GapView;
import io.escrowmq.server.rest.messages.LookupView.MatchView;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Stream;

/** Combines the lookups of all brokers. Lists a missing broker as not searched. */
final class LookupMerge implements MergeFunction {

  @Override
  public BrokerResponse merge(ScatterGather request) {
    BrokerResponses responses = request.gather();
    Map<String, LookupView> byBroker = responses.bodies(LookupView.class);
    Collection<LookupView> parts = byBroker.values();
    // A relay reports its rejected rows to every broker.
    Set<List<String>> rows = new HashSet<>();
    List<MatchView> matches =
        newestFirst(parts, LookupView::matches, MatchView::at).stream()
            .filter(
                it -> it.outbox() == null || rows.add(List.of(it.outbox().source(), it.uniqueId())))
            .toList();
    List<MatchView> cancellations = newestFirst(parts, LookupView::cancellations, MatchView::at);
    List<SagaMatchView> sagas = newestFirst(parts, LookupView::sagas, SagaMatchView::startedAt);
    int limit = request.limit(LookupQuery.DEFAULT_LIMIT);
    return responses.merged(
        new LookupView(
            matches.stream().limit(limit).toList(),
            cancellations.stream().limit(limit).toList(),
            sagas.stream().limit(limit).toList(),
            Stream.of(matches, cancellations, sagas).anyMatch(it -> it.size() > limit)
                || parts.stream().anyMatch(LookupView::more),
            gaps(responses, byBroker)));
  }

  private static <T> List<T> newestFirst(
      Collection<LookupView> parts, Function<LookupView, List<T>> list, Function<T, Instant> time) {
    return parts.stream()
        .flatMap(it -> list.apply(it).stream())
        .sorted(Comparator.comparing(time).reversed())
        .toList();
  }

  private static List<GapView> gaps(BrokerResponses responses, Map<String, LookupView> byBroker) {
    Map<SearchGap, List<String>> gaps = new LinkedHashMap<>();
    for (String broker : responses.missing()) {
      String detail =
          "Broker " + broker + " returned no result: " + responses.of(broker).text("detail");
      gaps.put(new SearchGap(SearchGap.Place.BROKER, detail), List.of(broker));
    }
    byBroker.forEach((broker, part) -> {
      for (GapView gap : part.notSearched()) {
        gaps.computeIfAbsent(new SearchGap(gap.place(), gap.detail()), _ -> new ArrayList<>())
            .addAll(gap.brokers());
      }
    });
    return gaps.entrySet().stream()
        .map(it -> new GapView(it.getKey().place(), it.getKey().detail(), it.getValue()))
        .toList();
  }
}
