package io.escrowmq.server.rest;

import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.BinaryOperator;
import java.util.stream.Collectors;
import org.springframework.http.HttpStatus;

/**
 * Builds the response to one request from the responses of several brokers. A route selects its
 * function with {@link MergedBy}. The nested classes are the functions that several routes share.
 */
public interface MergeFunction {

  /** Sends the request to the brokers that are needed, and combines their responses. */
  BrokerResponse merge(ScatterGather request);

  /** Adds up the responses of all brokers. A change fails if a broker is missing. */
  static <T extends Record> BrokerResponse combine(
      ScatterGather request, Class<T> type, BinaryOperator<T> sum) {
    BrokerResponses responses = request.gather();
    return (request.method().equals("GET") ? responses : responses.requireAll())
        .merged(responses.bodies(type).values().stream().reduce(sum).orElseThrow());
  }

  /**
   * Returns the response of the one broker that has the object. The other brokers respond with 404
   * and change nothing.
   */
  final class FirstMatch implements MergeFunction {
    @Override
    public BrokerResponse merge(ScatterGather request) {
      BrokerResponse failure = null;
      for (String broker : request.brokers()) {
        BrokerResponse response = request.send(broker);
        boolean unavailable = response.status() >= HttpStatus.INTERNAL_SERVER_ERROR.value();
        if (!unavailable && response.status() != HttpStatus.NOT_FOUND.value()) {
          return response.from(broker);
        }
        // An unavailable broker may have the object, so its error takes precedence over 404.
        failure = unavailable || failure == null ? response : failure;
      }
      return Objects.requireNonNull(failure);
    }
  }

  /** Reads a position in a queue from the one broker that has this position. */
  final class OnlyMatch implements MergeFunction {
    @Override
    public BrokerResponse merge(ScatterGather request) {
      BrokerResponses responses = request.gather();
      String owner = responses.onlyOwner();
      return responses.of(owner).from(owner);
    }
  }

  /** Changes data that each shard has for itself, such as its archive. */
  final class ShardDataChange implements MergeFunction {
    /**
     * Sends the change to all brokers. Returns an error if any broker rejected the change.
     * Otherwise returns a success, or, if no broker had anything to change, the 409 or 404 of the
     * first broker.
     */
    @Override
    public BrokerResponse merge(ScatterGather request) {
      return result(request.sendToAll(Map.of()), request.method());
    }

    /** Combines the responses of all brokers to a change. */
    public static BrokerResponse result(Map<String, BrokerResponse> responses, String method) {
      Map<String, BrokerResponse> rejected = new LinkedHashMap<>(responses);
      rejected.values().removeIf(response -> response.isInRequestedState(method));
      BrokerResponse first = responses.values().iterator().next();
      if (rejected.isEmpty()) {
        return responses.values().stream().filter(BrokerResponse::ok).findFirst().orElse(first);
      }
      BrokerResponse worst =
          Collections.max(rejected.values(), Comparator.comparingInt(BrokerResponse::status));
      if (rejected.size() == responses.size()
          && rejected.values().stream().allMatch(it -> it.status() == worst.status())) {
        return worst;
      }
      List<String> done =
          responses.keySet().stream().filter(it -> !rejected.containsKey(it)).toList();
      String detail =
          rejected.entrySet().stream()
              .map(it -> "broker " + it.getKey() + " refused: " + it.getValue().text("detail"))
              .collect(Collectors.joining("; "));
      return worst.withDetail(
          (done.isEmpty()
                  ? "Not applied on any broker: "
                  : "Applied on " + String.join(", ", done) + " only: ")
              + detail,
          " Then repeat the request: brokers that have already applied it do not apply it"
              + " again.");
    }
  }
}
