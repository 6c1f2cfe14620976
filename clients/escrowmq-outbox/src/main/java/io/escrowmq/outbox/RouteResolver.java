package io.escrowmq.outbox;

import io.escrowmq.light.ClientException;
import io.escrowmq.light.Wire;
import io.escrowmq.light.internal.ProtocolCodes;
import io.escrowmq.light.internal.outbox.OutboxBrokers;
import io.escrowmq.light.internal.outbox.OutboxBrokers.Route;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.jspecify.annotations.Nullable;

/** Looks up brokers and routes without waiting, so that a slow lookup does not stop the relay. */
final class RouteResolver {
  private static final long MAX_AGE_MS = 10_000;
  private static final long LOOKUP_TIMEOUT_MS = 500;

  private final OutboxBrokers brokers;
  private final RelayContext context;
  private final Map<String, Lookup> lookups = new HashMap<>();
  private CompletableFuture<List<String>> brokerLookup;
  private List<String> brokerNames = List.of();
  private @Nullable String problem;

  /**
   * A topic's route, or the reason why the topic has none.
   *
   * @param permanent whether the topic is missing. An unwritable topic is usually under maintenance
   */
  record Result(@Nullable Route route, int queuesHash, boolean permanent, String reason) {}

  private record Lookup(CompletableFuture<Result> future, long startMs) {
    Result result() {
      return future.getNow(new Result(null, 0, false, "the name servers have not answered"));
    }
  }

  RouteResolver(OutboxBrokers brokers, RelayContext context) {
    this.brokers = brokers;
    this.context = context;
    this.brokerLookup = context.signalling(brokers.brokers());
  }

  /** Returns the latest list of brokers, which is empty before the first answer. */
  List<String> brokerNames() {
    if (brokerLookup.isDone()) {
      try {
        brokerNames = brokerLookup.join();
        problem = brokerNames.isEmpty() ? "the name servers list no broker" : null;
      } catch (CompletionException e) {
        problem = RelayContext.describe(e);
      }
    }
    return brokerNames;
  }

  Optional<String> problem() {
    return Optional.ofNullable(problem);
  }

  /** Refreshes the list of brokers, and evicts unused lookups. */
  void poll() {
    if (brokerLookup.isDone()) {
      brokerLookup = context.signalling(brokers.brokers());
    }
    lookups.values().removeIf(lookup -> lookup.future().isDone() && ageMs(lookup) > MAX_AGE_MS);
  }

  /** Returns a result for each topic, or empty while a lookup is worth waiting for. */
  Optional<Map<String, Result>> resolve(Collection<String> topics) {
    Map<String, Result> results = new HashMap<>();
    List<String> finished = new ArrayList<>();
    for (String topic : topics) {
      Lookup lookup = lookups.computeIfAbsent(topic, this::start);
      if (lookup.future().isDone()) {
        finished.add(topic);
      }
      if (lookup.future().isDone() || ageMs(lookup) >= LOOKUP_TIMEOUT_MS) {
        results.put(topic, lookup.result());
      }
    }
    if (results.size() < topics.size()) {
      return Optional.empty();
    }
    // The client caches routes, so a finished lookup is used once.
    lookups.keySet().removeAll(finished);
    return Optional.of(results);
  }

  private long ageMs(Lookup lookup) {
    return context.nowMs() - lookup.startMs();
  }

  private Lookup start(String topic) {
    CompletableFuture<Result> future =
        brokers
            .route(topic)
            .thenApply(route -> new Result(route, route.queuesHash(), false, ""))
            .exceptionally(failure ->
                new Result(
                    null,
                    0,
                    failure.getCause() instanceof ClientException cause
                        && Wire.code(cause) == ProtocolCodes.NO_TOPIC,
                    RelayContext.describe(failure)));
    return new Lookup(future.isDone() ? future : context.signalling(future), context.nowMs());
  }
}
