package io.escrowmq.server.rest.links;

import io.escrowmq.server.rest.BrokerResponse;
import io.escrowmq.server.rest.MergeFunction;
import io.escrowmq.server.rest.ScatterGather;
import java.util.List;
import java.util.TreeMap;
import java.util.function.BinaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.springframework.http.HttpStatus;

/** Combines the responses of all brokers. A broker that does not know the site is left out. */
final class LinkMerges {

  private LinkMerges() {}

  static final class ListMerge implements MergeFunction {
    @Override
    public BrokerResponse merge(ScatterGather request) {
      return combine(
          request,
          LinkController.LinkList.class,
          (first, second) ->
              new LinkController.LinkList(
                  List.copyOf(
                      Stream.concat(first.links().stream(), second.links().stream())
                          .collect(
                              Collectors.toMap(
                                  LinkView::site, it -> it, LinkView::plus, TreeMap::new))
                          .values())));
    }
  }

  static final class SiteMerge implements MergeFunction {
    @Override
    public BrokerResponse merge(ScatterGather request) {
      return combine(request, LinkView.class, LinkView::plus);
    }
  }

  private static <T extends Record> BrokerResponse combine(
      ScatterGather request, Class<T> type, BinaryOperator<T> sum) {
    List<BrokerResponse> responses = request.brokers().stream().map(request::send).toList();
    return responses.stream()
        .filter(it -> !it.ok() && it.status() != HttpStatus.NOT_FOUND.value())
        .findFirst()
        .or(() ->
            responses.stream()
                .filter(BrokerResponse::ok)
                .map(it -> it.read(type))
                .reduce(sum)
                .map(it -> BrokerResponse.merged(it, responses)))
        .orElse(responses.getFirst());
  }
}
