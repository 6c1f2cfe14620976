package io.escrowmq.broker.sagas;

import io.escrowmq.saga.coordinator.SagaInputMessage;
import io.escrowmq.spi.protocol.sagas.SagaDesk;
import java.time.Duration;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.SequencedMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Detects unrelated services (those with different databases) that use the same step name. Such
 * services share one consumer group, so each executes commands that were meant for another.
 * Thread-safe.
 */
final class SharedStepDetector {
  private static final Logger LOG = LoggerFactory.getLogger(SharedStepDetector.class);

  /** How long a service counts as serving a step after its last reply. */
  private static final long WINDOW_MS = Duration.ofHours(1).toMillis();

  private static final long ALTERNATION_WINDOW_MS = Duration.ofMinutes(5).toMillis();

  private static final int MAX_STEPS = 4_096;
  private static final int MAX_SERVICES_PER_STEP = 4;

  /** The last reply of each service, by step name and service id, least recent first. */
  private final SequencedMap<String, SequencedMap<String, LastReply>> steps = new LinkedHashMap<>();

  /**
   * A service's last reply to a step.
   *
   * @param returnedAtMs when the service last replied again after another service
   */
  private record LastReply(String serviceName, long atMs, OptionalLong returnedAtMs) {}

  synchronized void replied(String step, SagaInputMessage.Options sender, long timerMs) {
    if (sender.service().isEmpty()) {
      return;
    }
    SequencedMap<String, LastReply> services = steps.getOrDefault(step, new LinkedHashMap<>());
    steps.putLast(step, services);
    if (steps.size() > MAX_STEPS) {
      steps.pollFirstEntry();
    }
    forgetSilent(services, timerMs);
    boolean wasShared = services.size() > 1;
    String name = sender.serviceName().isEmpty() ? sender.service() : sender.serviceName();
    OptionalLong returnedAtMs = returnTime(services, sender.service(), timerMs);
    services.putLast(sender.service(), new LastReply(name, timerMs, returnedAtMs));
    if (services.size() > MAX_SERVICES_PER_STEP) {
      services.pollFirstEntry();
    }
    if (!wasShared && services.size() > 1) {
      LOG.warn(
          "saga step {} is served by services with different databases: {}. Each executes some"
              + " of the other's commands. Stop one of them, and give its step another name",
          step,
          String.join(", ", names(services)));
    }
  }

  synchronized List<SagaDesk.SharedStep> sharedSteps(long timerMs) {
    steps.values().forEach(services -> forgetSilent(services, timerMs));
    return steps.entrySet().stream()
        .filter(step -> step.getValue().size() > 1)
        .map(step -> new SagaDesk.SharedStep(step.getKey(), names(step.getValue())))
        .sorted(Comparator.comparing(SagaDesk.SharedStep::step))
        .toList();
  }

  /**
   * Counts the steps whose services have recently answered in turn. A service that has moved to
   * another database, or has been stopped, does not answer again.
   */
  synchronized long alternatingSteps(long timerMs) {
    return steps.values().stream()
        .filter(services ->
            services.values().stream()
                .flatMapToLong(reply -> reply.returnedAtMs().stream())
                .anyMatch(atMs -> timerMs - atMs <= ALTERNATION_WINDOW_MS))
        .count();
  }

  private static OptionalLong returnTime(
      SequencedMap<String, LastReply> services, String service, long timerMs) {
    LastReply before = services.get(service);
    if (before == null) {
      return OptionalLong.empty();
    }
    return services.lastEntry().getKey().equals(service)
        ? before.returnedAtMs()
        : OptionalLong.of(timerMs);
  }

  private static void forgetSilent(Map<String, LastReply> services, long timerMs) {
    services.values().removeIf(reply -> timerMs - reply.atMs() > WINDOW_MS);
  }

  private static List<String> names(Map<String, LastReply> services) {
    return services.values().stream()
        .map(reply -> reply.serviceName().replaceAll("\\p{Cntrl}", " "))
        .sorted()
        .toList();
  }
}
