package io.escrowmq.light.internal;

import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Remembers the brokers' reports that a subscription's group reads a topic both by POP and by
 * queue. Thread-safe.
 */
public final class MixedModeWarning {

  private static final Logger log = LoggerFactory.getLogger(MixedModeWarning.class);

  private static final String HEARTBEAT_FIELD = "mixedModeTopics";

  private final String group;
  private final Map<String, String> topicsByBroker = new ConcurrentHashMap<>();

  public MixedModeWarning(String group) {
    this.group = group;
  }

  /**
   * Records or clears a broker's report according to its heartbeat response, and logs a new report.
   */
  public void onHeartbeat(String broker, InboundFrame response) {
    String topics = response.field(HEARTBEAT_FIELD);
    if (topics.isEmpty()) {
      topicsByBroker.remove(broker);
    } else if (topicsByBroker.put(broker, topics) == null) {
      log.warn("{}", describe(topics));
    }
  }

  /** Returns the description of the problem, while a broker reports it. */
  public Optional<String> current() {
    return topicsByBroker.values().stream().findFirst().map(this::describe);
  }

  private String describe(String topics) {
    return ("group %s reads %s both by POP and by queue, so messages are handled twice; use one mode"
            + " for all its clients (Listening.byQueue() matches an official push consumer)")
        .formatted(group, topics);
  }
}
