package io.escrowmq.server.rest.messages;

import io.escrowmq.broker.lookup.LookupQuery;
import io.escrowmq.broker.lookup.SearchGap;
import io.escrowmq.server.rest.BrokerResponse;
import io.escrowmq.server.rest.BrokerResponses;
import io.escrowmq.server.rest.MergeFunction;
import io.escrowmq.server.rest.ScatterGather;
import io.escrowmq.server.rest.messages.LookupView.GapView;
import io.escrowmq.server.rest.messages.LookupView.MatchView;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Combines the lookups of all brokers, and lists a missing broker as not searched. */
final class LookupMerge implements MergeFunction {
  @Override
  public BrokerResponse merge(ScatterGather request) {
    BrokerResponses responses = request.gather();
    Collection<LookupView> parts = responses.bodies(LookupView.class).values();
    // A relay reports its rejected rows to every broker.
    Set<List<String>> rows = new HashSet<>();
    List<MatchView> matches =
        parts.stream()
            .flatMap(it -> it.matches().stream())
            .filter(
                it -> it.outbox() == null || rows.add(List.of(it.outbox().source(), it.uniqueId())))
            .sorted(Comparator.comparing(MatchView::at).reversed())
            .toList();
    Map<SearchGap, List<String>> gaps = new LinkedHashMap<>();
    responses
        .missing()
        .forEach(broker ->
            gaps.put(
                new SearchGap(
                    SearchGap.Place.BROKER,
                    "Broker "
                        + broker
                        + " returned no result: "
                        + responses.of(broker).text("detail")),
                List.of(broker)));
    parts.stream()
        .flatMap(it -> it.notSearched().stream())
        .forEach(it ->
            gaps.computeIfAbsent(new SearchGap(it.place(), it.detail()), _ -> new ArrayList<>())
                .addAll(it.brokers()));
    int limit = request.limit(LookupQuery.DEFAULT_LIMIT);
    return responses.merged(
        new LookupView(
            matches.stream().limit(limit).toList(),
            matches.size() > limit || parts.stream().anyMatch(LookupView::more),
            gaps.entrySet().stream()
                .map(it -> new GapView(it.getKey().place(), it.getKey().detail(), it.getValue()))
                .toList()));
  }
}
