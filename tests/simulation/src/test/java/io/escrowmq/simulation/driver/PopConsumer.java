package io.escrowmq.simulation.driver;

import io.escrowmq.simulation.model.GroupSpec;
import io.escrowmq.simulation.model.Invariant;
import io.escrowmq.simulation.model.PendingDelivery;
import io.escrowmq.simulation.nodes.SimulatedConnection;
import io.escrowmq.spi.protocol.Delivery;
import io.escrowmq.spi.protocol.PopAnswer;
import io.escrowmq.spi.protocol.PopRequest;
import io.escrowmq.spi.protocol.PopServices;
import io.escrowmq.spi.protocol.QueueStride;
import io.escrowmq.spi.storage.Message;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** A consumer that leases messages from any queue, as the gRPC, HTTP and light clients do. */
public final class PopConsumer extends GroupConsumer {
  private static final long LEASE_MS = 60_000;

  /** The documented time for which lower priorities may overtake a level that was unreadable. */
  private static final long READ_BACKOFF_MS = 5_000;

  private final SimulatedConnection connection;
  private final List<Receipt> inFlight = new ArrayList<>();

  /** A delivery, with the index of the broker name that has made it. */
  private record Receipt(int name, Delivery delivery, PendingDelivery pending) {}

  PopConsumer(SimulatedBroker broker, GroupSpec spec) {
    super(broker, spec);
    this.connection = new SimulatedConnection(spec.name(), broker.client()::caller);
  }

  @Override
  void poll() {
    int names = Math.min(broker.node().names().size(), group().topic().settings().readQueues());
    for (int name = 0; name < names; name++) {
      boolean more = true;
      while (more && batchSize() > 0) {
        more = pop(name);
      }
    }
  }

  private boolean pop(int name) {
    boolean ordered = spec.mode() == GroupSpec.Mode.ORDERED_POP;
    PopRequest request =
        new PopRequest(
            connection,
            spec.name(),
            spec.topic(),
            PopRequest.ANY_QUEUE,
            QueueStride.ALL,
            ordered ? 1 : batchSize(),
            LEASE_MS,
            0,
            Optional.of(subscription()),
            ordered,
            "");
    Optional<PopAnswer> response =
        broker.unlessOutage(() -> awaitMessages(popping(name).pop(request)));
    if (response.isEmpty()) {
      return false;
    }
    if (!isPaused()) {
      group().start();
    }
    try (PopAnswer answer = response.get()) {
      Invariant.DELIVERY.require(
          answer.messages().size() == 1
              || answer.messages().stream().noneMatch(it -> needsIsolation(name, it)),
          "%s received a repeatedly abandoned message in a batch",
          spec);
      List<Receipt> receipts = new ArrayList<>();
      for (Message message : answer.messages()) {
        receipts.add(
            new Receipt(
                name,
                Delivery.of(message, answer.lease()),
                receive(message, answer.lease().popTimeMs() + LEASE_MS)));
      }
      if (!ordered
          && broker.node().isBucketReachableSince(broker.nowMs() - READ_BACKOFF_MS)
          && broker.node().names().size() == 1) {
        receipts.forEach(receipt -> group().checkPriority(receipt.pending(), broker.nowMs()));
      }
      receipts.forEach(receipt -> react(receipt, takeReaction()));
      return !receipts.isEmpty();
    }
  }

  private boolean needsIsolation(int name, Message message) {
    return message.reconsumeTimes() >= 2
        && inFlight.stream()
            .filter(it -> it.name() == name && !it.pending().retry())
            .filter(it -> it.delivery().queue().equals(message.queueId()))
            .filter(it -> it.delivery().offset() == message.queueOffset())
            .map(Receipt::pending)
            .anyMatch(
                it -> it.attempts() == message.reconsumeTimes() && group().pending().contains(it));
  }

  private void react(Receipt receipt, Reaction reaction) {
    PopServices popping = popping(receipt.name());
    ApplicationClient client = broker.client();
    Delivery delivery = receipt.delivery();
    long retryAtMs = broker.nowMs() + RETRY_DELAY_MS;
    switch (reaction) {
      case ACKNOWLEDGE -> {
        requireDone(acknowledge(receipt), receipt);
        group().acknowledge(receipt.pending());
      }
      case IGNORE -> inFlight.add(receipt);
      case EXTEND_LEASE -> {
        requireDone(
            client
                .await(popping.leases().hold(spec.name(), List.of(delivery), 3 * LEASE_MS))
                .getFirst(),
            receipt);
        inFlight.add(
            new Receipt(
                receipt.name(),
                delivery,
                group().changeLease(receipt.pending(), broker.nowMs() + 3 * LEASE_MS)));
      }
      case CHANGE_INVISIBLE_TIME -> {
        requireDone(
            client.await(popping.changeInvisible(spec.name(), delivery, RETRY_DELAY_MS)).outcome(),
            receipt);
        group().changeLease(receipt.pending(), retryAtMs);
      }
      case SUSPEND -> {
        requireDone(
            client.await(popping.leases().suspend(spec.name(), delivery, RETRY_DELAY_MS)).outcome(),
            receipt);
        group().suspend(receipt.pending(), retryAtMs);
      }
      case FAIL -> {
        requireDone(
            client
                .await(popping.reportFailure(spec.name(), delivery, RETRY_DELAY_MS, FAILURE))
                .outcome(),
            receipt);
        group().fail(receipt.pending(), retryAtMs);
      }
      case DEAD_LETTER -> {
        requireDone(client.await(popping.leases().giveUp(spec.name(), delivery)), receipt);
        group().giveUp(receipt.pending());
      }
    }
  }

  /**
   * Acknowledges the oldest message that was left in flight. After a redelivery or a reset, the
   * acknowledgement must have no effect.
   *
   * @return false if there is no such message
   */
  public boolean acknowledgeLate() {
    if (inFlight.isEmpty() || !broker.model().mayConsume(spec)) {
      return false;
    }
    Receipt receipt = inFlight.removeFirst();
    if (!group().topic().stored().contains(receipt.pending().message())) {
      return false;
    }
    Delivery.Outcome outcome = acknowledge(receipt);
    if (group().isLeased(receipt.pending(), broker.nowMs())) {
      requireDone(outcome, receipt);
    }
    if (outcome == Delivery.Outcome.DONE) {
      group().acknowledgeLate(receipt.pending());
    }
    return true;
  }

  private Delivery.Outcome acknowledge(Receipt receipt) {
    return broker
        .client()
        .await(popping(receipt.name()).ack(spec.name(), List.of(receipt.delivery())))
        .getFirst();
  }

  private void requireDone(Delivery.Outcome outcome, Receipt receipt) {
    Invariant.DELIVERY.require(
        outcome == Delivery.Outcome.DONE,
        "the lease of %s on %s is %s",
        spec,
        receipt.pending(),
        outcome);
  }

  private PopServices popping(int name) {
    return broker.client().route(name).services().consuming().popping();
  }

  @Override
  void disconnect() {
    broker.node().names().forEach(name -> name.groups().connectionClosed(connection));
  }
}
