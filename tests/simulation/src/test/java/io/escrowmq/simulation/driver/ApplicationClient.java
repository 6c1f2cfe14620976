package io.escrowmq.simulation.driver;

import io.escrowmq.broker.runtime.BrokerExceptions;
import io.escrowmq.simulation.model.Draft;
import io.escrowmq.simulation.model.Invariant;
import io.escrowmq.simulation.model.Restriction;
import io.escrowmq.simulation.model.SentMessage;
import io.escrowmq.simulation.model.TopicSettings;
import io.escrowmq.simulation.nodes.SimulatedConnection;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.BrokerServices;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.protocol.SendRequest;
import io.escrowmq.spi.protocol.SendRequestBuilder;
import io.escrowmq.spi.protocol.SendServices;
import io.escrowmq.spi.protocol.security.Caller;
import io.escrowmq.spi.storage.MessageProperties;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/** Makes the requests of the application's user, and checks that each refusal has a cause. */
public final class ApplicationClient {
  public static final String USER = "app";
  public static final String PRODUCER_GROUP = "producers";
  public static final String CLIENT_ID = "client";

  private static final Duration THROTTLE_TICK = Duration.ofMillis(250);
  private static final Duration QUOTA_RECOVERY = Duration.ofSeconds(5);

  private final SimulatedBroker broker;

  /** A queue as a client sees it: the services of one broker name, and the queue's number there. */
  public record Route(BrokerServices services, int queue) {}

  ApplicationClient(SimulatedBroker broker) {
    this.broker = broker;
  }

  public Caller caller() {
    return broker.node().caller(USER);
  }

  /** Returns the services under the broker's first name. */
  public BrokerServices services() {
    return route(0).services();
  }

  public Route route(int queue) {
    List<? extends BrokerServices> names = broker.node().names();
    return new Route(names.get(queue % names.size()).as(caller()), queue / names.size());
  }

  /** Returns the queue that a client chooses from the message's priority or key. */
  public int queueOf(SentMessage message) {
    TopicSettings topic = broker.model().topic(message.topic()).settings();
    int names = broker.node().names().size();
    OptionalInt priority = message.draft().priority();
    if (priority.isPresent()) {
      return Math.min(priority.getAsInt(), (topic.writeQueues() - 1) / names) * names;
    }
    int index = Math.abs(message.key().hashCode() % topic.writeQueues());
    // Official clients list the queues by broker name. The broker follows them only in a compacted
    // topic.
    return topic.cleanup().compacted()
        ? IntStream.range(0, topic.writeQueues())
            .boxed()
            .sorted(Comparator.comparingInt(queue -> queue % names))
            .toList()
            .get(index)
        : index;
  }

  public Route route(SentMessage message) {
    return route(queueOf(message));
  }

  public SendServices sending(SentMessage message) {
    return route(message).services().sending();
  }

  public SentMessage create(Draft draft) {
    return broker.deployment().messages().create(draft, broker.model(), broker.nowMs());
  }

  public SendRequest request(SentMessage message) {
    return request(message, Map.of());
  }

  /** Returns a request for the message's route. A broker with one name chooses the queue itself. */
  public SendRequest request(SentMessage message, Map<String, String> moreProperties) {
    Map<String, String> properties = MessageCatalog.properties(message);
    properties.putAll(moreProperties);
    return new SendRequestBuilder(message.topic())
        .sender(PRODUCER_GROUP, CLIENT_ID, SimulatedConnection.ADDRESS, message.bornTimeMs())
        .queue(broker.node().names().size() == 1 ? -1 : route(message).queue())
        .contents(MessageProperties.format(properties), MessageCatalog.body(message))
        .build();
  }

  /** Returns a request for services that cover all names of the broker. */
  public SendRequest requestForAnyQueue(SentMessage message) {
    return request(message).toBuilder().queue(-1).build();
  }

  /** Makes a request that stores messages of the topic. Returns empty after a justified refusal. */
  public <T> Optional<T> send(String topic, Supplier<CompletionStage<T>> request) {
    return attemptSend(topic, () -> awaitThrottled(request.get()));
  }

  /** Like {@link #send}, for a request that waits for its own response. */
  public <T> Optional<T> attemptSend(String topic, Supplier<T> request) {
    try {
      return attempt(broker.model().maySend(topic), request);
    } catch (BrokerException e) {
      if (e.code() != ErrorCode.OVERLOADED || !broker.model().isResizing(topic)) {
        throw e;
      }
      broker.record("refused", e.code());
      return Optional.empty();
    }
  }

  /**
   * Makes a request that must succeed if and only if it is permitted, unless a quota refuses it.
   */
  public <T> Optional<T> attempt(boolean permitted, Supplier<T> request) {
    try {
      T response = request.get();
      Invariant.AVAILABILITY.require(
          permitted, "a request succeeded despite %s", broker.model().restrictions());
      return Optional.of(response);
    } catch (BrokerException e) {
      if ((e.code() == ErrorCode.NO_PERMISSION && !permitted)
          || (e.code() == ErrorCode.THROTTLED && hasQuota())) {
        broker.record("refused", e.code());
        return Optional.empty();
      }
      throw e;
    }
  }

  /**
   * Waits for a response, and lets time pass while a quota delays the response. The request must
   * not use other threads, or the amount of time would depend on their speed.
   */
  public <T> T awaitThrottled(CompletionStage<T> response) {
    while (hasQuota() && !response.toCompletableFuture().isDone()) {
      broker.record("throttled", THROTTLE_TICK);
      broker.deployment().advance(THROTTLE_TICK);
    }
    return await(response);
  }

  /**
   * Waits until no quota delays the next few messages, before a request that blocks or uses
   * threads.
   */
  public void awaitQuota() {
    if (hasQuota()) {
      broker.deployment().advance(QUOTA_RECOVERY);
      broker.deployment().inspect();
    }
  }

  public <T> T await(CompletionStage<T> response) {
    return BrokerExceptions.await(response);
  }

  private boolean hasQuota() {
    return broker.model().has(Restriction.Kind.TOPIC_QUOTA);
  }
}
