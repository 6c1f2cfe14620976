package io.escrowmq.simulation.driver;

import io.escrowmq.broker.settings.BrokerSettings;
import io.escrowmq.simulation.model.GroupModel;
import io.escrowmq.simulation.model.GroupSpec;
import io.escrowmq.simulation.model.Invariant;
import io.escrowmq.simulation.model.PendingDelivery;
import io.escrowmq.simulation.model.Restriction;
import io.escrowmq.simulation.model.SentMessage;
import io.escrowmq.spi.protocol.Subscription;
import io.escrowmq.spi.protocol.letters.ConsumerFailure;
import io.escrowmq.spi.storage.Message;
import java.util.OptionalLong;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;

/** The only member of a consumer group. */
public abstract sealed class GroupConsumer permits PopConsumer, PullConsumer {
  static final int BATCH_SIZE = 4;
  static final int RETRY_DELAY_MS = 10_000;
  static final ConsumerFailure FAILURE = new ConsumerFailure("SimulatedException", "failed");

  /** The offset from which POP consumers see resent dead letters. */
  private static final long FIRST_RESENT_OFFSET = 1_000_000_000_000_000L;

  final SimulatedBroker broker;
  final GroupSpec spec;
  private Reaction nextReaction = Reaction.ACKNOWLEDGE;
  private int remaining;

  GroupConsumer(SimulatedBroker broker, GroupSpec spec) {
    this.broker = broker;
    this.spec = spec;
  }

  /**
   * Receives up to a number of messages, and acknowledges all except the first. If fewer arrive,
   * the broker must owe nothing more.
   *
   * @return the number of received messages
   */
  public final int consume(int limit, Reaction toFirst) {
    remaining = limit;
    nextReaction = toFirst;
    long startMs = broker.nowMs();
    boolean drained = drain();
    if (drained && group().mayAwaitMove(startMs)) {
      // The broker moves the retries when it next scans its clients.
      broker.deployment().advance(BrokerSettings.DEFAULT.timings().memberScan());
      broker.deployment().inspect();
      startMs = broker.nowMs();
      drained = drain();
    }
    if (drained && !isPaused() && broker.nowMs() == startMs) {
      for (PendingDelivery missed : group().due(startMs)) {
        Invariant.DELIVERY.require(
            mayWaitForBucket(missed) || mayWaitForResize(missed),
            "%s did not receive %s",
            spec,
            missed);
      }
      if (broker.node().isBucketReachable()) {
        group().onDrained(startMs);
      }
    }
    return limit - remaining;
  }

  /** Returns true if the broker had fewer messages than the consumer wanted. */
  private boolean drain() {
    boolean drained =
        broker
            .client()
            .attempt(
                broker.model().mayConsume(spec),
                () -> {
                  pollAllLayouts();
                  return remaining > 0;
                })
            .orElse(false);
    broker.inspector().inspect();
    return drained;
  }

  /** Requests messages until {@link #batchSize} is 0 or no message comes. */
  abstract void poll();

  /** Closes the consumer's connection. */
  abstract void disconnect();

  /** After a resize, finishing one queue can open the queues that were polled before it. */
  private void pollAllLayouts() {
    int rounds = isOrdered() ? 2 * group().topic().layout() : 0;
    do {
      poll();
    } while (remaining > 0 && rounds-- > 0 && !group().due(broker.nowMs()).isEmpty());
  }

  private boolean isOrdered() {
    return spec.mode() == GroupSpec.Mode.ORDERED_POP || spec.mode() == GroupSpec.Mode.PULL;
  }

  /** An ordered group first finishes the messages and transactions from before a resize. */
  private boolean mayWaitForResize(PendingDelivery delivery) {
    return isOrdered()
        && !delivery.retry()
        && Stream.concat(
                group().unfinished(broker.nowMs()).stream(),
                broker.model().held().of(spec.topic()).stream())
            .anyMatch(it -> group().topic().isResizedBetween(it, delivery.message()));
  }

  private boolean mayWaitForBucket(PendingDelivery delivery) {
    return delivery.retry()
        ? !broker.node().isBucketReachable()
        : group().topic().stored().stream()
            .anyMatch(
                it -> it.queue() == delivery.message().queue() && broker.mayBeUnreachable(it));
  }

  final GroupModel group() {
    return broker.model().group(spec.name());
  }

  final boolean isPaused() {
    return broker.model().has(Restriction.Kind.GROUP_PAUSED, spec.name());
  }

  final int batchSize() {
    return Math.min(remaining, BATCH_SIZE);
  }

  final Subscription subscription() {
    return switch (spec.filter()) {
      case UNFILTERED -> new Subscription(spec.topic(), Subscription.TAG, Subscription.ALL, 1);
      case TAG -> new Subscription(spec.topic(), Subscription.TAG, GroupSpec.SELECTED_TAG, 1);
      case SQL ->
          new Subscription(
              spec.topic(),
              Subscription.SQL92,
              "%s = '%s'".formatted(MessageCatalog.CATEGORY, GroupSpec.SELECTED_TAG),
              1);
    };
  }

  /** Waits for messages. If a quota has let time pass, first tells the model what has changed. */
  final <T> T awaitMessages(CompletionStage<T> response) {
    long startMs = broker.nowMs();
    T messages = broker.client().awaitThrottled(response);
    if (broker.nowMs() > startMs) {
      broker.inspector().inspect();
    }
    return messages;
  }

  final PendingDelivery receive(Message message, long leaseEndMs) {
    SentMessage sent = broker.deployment().messages().identify(message);
    Invariant.DELIVERY.require(!isPaused(), "the paused group %s received %s", spec, sent);
    boolean retry =
        !message.topic().equals(spec.topic()) || message.queueOffset() >= FIRST_RESENT_OFFSET;
    broker.record(retry ? "retried" : "delivered", spec.name() + " " + sent + " " + nextReaction);
    remaining--;
    return group()
        .deliver(
            sent,
            retry ? OptionalLong.empty() : OptionalLong.of(message.queueOffset()),
            message.reconsumeTimes(),
            broker.nowMs(),
            leaseEndMs);
  }

  final Reaction takeReaction() {
    Reaction reaction = nextReaction;
    nextReaction = Reaction.ACKNOWLEDGE;
    return reaction;
  }
}
