package io.escrowmq.spring.boot;

import io.escrowmq.outbox.OutboxRelay;
import io.escrowmq.outbox.OutboxStatus;
import io.escrowmq.spring.EscrowListeners;
import io.escrowmq.spring.EscrowStreams;
import io.escrowmq.spring.ListenerState;
import io.escrowmq.spring.Outbox;
import io.escrowmq.spring.ServerAddress;
import io.escrowmq.spring.internal.client.DeclaredTopics;
import io.escrowmq.spring.internal.sagas.SagaServices;
import io.escrowmq.spring.internal.template.DefaultOutbox;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.springframework.beans.factory.BeanFactory;

/**
 * The health component {@code escrowmq} for all Spring Boot versions: {@link ServerHealth}, the
 * receivers, the outbox tables and the declared topics.
 *
 * @param status {@code UP}, {@code DOWN} or {@code DEGRADED}. Spring Boot ignores {@code DEGRADED}
 *     in the overall status, so a load balancer keeps the instance
 * @param details the details for the health report
 */
public record ApplicationHealth(String status, Map<String, Object> details) {
  private static final Duration MAX_HEALTHY_AGE = Duration.ofMinutes(1);

  /** Checks the health without sending a message. */
  public static ApplicationHealth of(BeanFactory beans) {
    ServerHealth server = ServerHealth.of(beans.getBean(ServerAddress.class));
    Map<String, List<String>> problems = new LinkedHashMap<>();
    if (server.up()) {
      // A reachable server may still reject the requests of listeners, sagas and streams.
      beans
          .getBeanProvider(EscrowListeners.class)
          .ifAvailable(it -> problems.put("listeners", it.problems()));
      beans
          .getBeanProvider(SagaServices.class)
          .ifAvailable(it -> problems.put("sagas", it.problems()));
      beans
          .getBeanProvider(EscrowStreams.class)
          .ifAvailable(it -> problems.put("streams", it.problems()));
    }
    boolean receives = server.up() && problems.values().stream().allMatch(List::isEmpty);
    // A restart would not bring a dependency back, so its outage only degrades the status.
    problems.put(
        "waiting",
        statesOf(beans).stream()
            .filter(it -> !it.waiting().isEmpty())
            .map(it -> it.method() + ": " + it.waiting())
            .toList());
    beans
        .getBeanProvider(DeclaredTopics.class)
        .ifAvailable(it -> problems.put("topics", it.problems()));

    DefaultOutbox outbox = DefaultOutbox.of(beans.getBean(Outbox.class));
    problems.put("tables", outbox.problems());
    Optional<String> refusal = SendReadiness.refusal(beans);

    problems.put("sends", refusal.stream().toList());
    problems.values().removeIf(List::isEmpty);
    boolean healthy = server.up() && problems.isEmpty();
    Map<String, Object> tables = new TreeMap<>();
    for (Map.Entry<OutboxRelay, OutboxStatus> table :
        OutboxRelay.statuses(outbox.relays()).entrySet()) {
      tables.put(table.getKey().name(), detailsOf(table.getValue()));
      healthy &= problemOf(table.getValue()).isEmpty();
    }
    Map<String, Object> details = new LinkedHashMap<>(server.details());
    details.putAll(problems);
    if (!tables.isEmpty()) {
      details.put("outbox", tables);
    }
    if (healthy) {
      return new ApplicationHealth("UP", details);
    }
    // With an outbox, transactions commit during a broker outage, which also fails the listeners.
    boolean usable = receives || outbox.writesRows();
    return new ApplicationHealth(usable && refusal.isEmpty() ? "DEGRADED" : "DOWN", details);
  }

  /** Returns the states of the listeners and the saga steps. */
  static List<ListenerState> statesOf(BeanFactory beans) {
    List<ListenerState> all = new ArrayList<>();
    beans.getBeanProvider(EscrowListeners.class).ifAvailable(it -> all.addAll(it.states()));
    beans.getBeanProvider(SagaServices.class).ifAvailable(it -> all.addAll(it.states()));
    return all;
  }

  static Map<String, Object> detailsOf(OutboxStatus table) {
    Map<String, Object> details = new LinkedHashMap<>();
    details.put("waitingRows", table.waitingRows());
    details.put("oldestAgeSeconds", table.oldestAge().toSeconds());
    details.put("rejectedRows", table.rejectedRows());
    details.put("blockedRows", table.blockedRows());
    details.put("leader", table.leader());
    problemOf(table).ifPresent(problem -> details.put("problem", problem));
    return details;
  }

  private static Optional<String> problemOf(OutboxStatus table) {
    if (table.problem() != null) {
      return Optional.of(table.problem());
    }
    if (table.rejectedRows() > 0) {
      return Optional.of(
          "rows were rejected: the endpoint escrowoutbox shows the reasons, and resends the rows");
    }
    return table.oldestAge().compareTo(MAX_HEALTHY_AGE) > 0
        ? Optional.of("a row has waited for over a minute: check the instance that is the leader")
        : Optional.empty();
  }
}
