package io.escrowmq.light;

import io.escrowmq.light.internal.ClientClock;
import io.escrowmq.light.internal.Codes;
import io.escrowmq.light.internal.Frame;
import io.escrowmq.light.internal.Receipt;
import io.escrowmq.light.internal.Request;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends acknowledgements and lease changes for the messages that a subscription popped from one broker. Acknowledgements that arrive while a request is in flight are batched into the next request. Thread-safe and non-blocking.
 */
final class Settlements {

  private static final Logger log = LoggerFactory.getLogger(Settlements.class);

  private static final int MOST_AT_ONCE = 1_024;

  private final Session session;
  private final Listening listening;
  private final String topic;
  private final Link link;
  private final AtomicInteger unsettled;
  private final Queue<Receipt> done = new ConcurrentLinkedQueue<>();
  private final AtomicBoolean telling = new AtomicBoolean();

  /**
   * Creates a batcher for one broker.
   * @param unsettled decremented when a message is acknowledged, returned or dropped
   */
  Settlements(
      Session session, Listening listening, String topic, Link link, AtomicInteger unsettled) {
    this.session = session;
    this.listening = listening;
    this.topic = topic;
    this.link = link;
    this.unsettled = unsettled;
  }

  Listening listening() {
    return listening;
  }

  ClientClock clock() {
    return session.clock();
  }

  Link link() {
    return link;
  }

  void acknowledge(Receipt receipt) {
    done.add(receipt);
    tell();
  }

  private void tell() {
    while (!telling.get() && !done.isEmpty() && telling.compareAndSet(false, true)) {
      List<Receipt> some = new ArrayList<>();
      while (some.size() < MOST_AT_ONCE && !done.isEmpty()) {
        some.add(done.remove());
      }
      if (some.isEmpty()) {
        telling.set(false);
      } else {
        Request request =
            Receipt.acknowledgement(listening.group().name(), topic, link.name(), some);
        Futures.then(
            session.ask(link, request, "acknowledging " + some.size() + " messages"),
            (answer, failure) -> told(some.size(), answer, failure));
      }
    }
  }

  private void told(int count, @Nullable Frame answer, @Nullable ClientException failure) {
    if (failure != null) {
      log.warn("Messages may be redelivered to {}: {}", listening, failure.getMessage());
    } else if (answer != null && !answer.remark().isEmpty()) {
      log.warn("Messages will be redelivered to {}: {}", listening, answer.remark());
    }
    unsettled.addAndGet(-count);
    telling.set(false);
    tell();
  }

  /**
   * Changes a lease. Returns the new receipt, or empty if the message is no longer leased to this client.
   */
  CompletableFuture<Optional<Receipt>> change(Receipt receipt, Duration invisible) {
    Request request =
        receipt.change(listening.group().name(), topic, link.name(), invisible.toMillis());
    Exchange.Ask ask =
        new Exchange.Ask(link, request, "changing a lease", Set.of(Codes.NO_MESSAGE), () -> true);
    return Exchange.begin(session.transport(), ask)
        .thenApply(answer ->
            answer.code() == Codes.SUCCESS
                ? Optional.of(receipt.changedBy(answer, session.clock().nanos()))
                : Optional.empty());
  }

  void giveBack(Receipt receipt, Duration pause) {
    Futures.then(
        change(receipt, pause),
        (changed, failure) -> {
          if (failure != null) {
            log.debug("Could not return a message; it will be redelivered when its lease expires", failure);
          }
          dropped();
        });
  }

  void dropped() {
    unsettled.decrementAndGet();
  }
}
