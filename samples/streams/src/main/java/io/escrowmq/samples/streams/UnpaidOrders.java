package io.escrowmq.samples.streams;

import static io.escrowmq.streams.Format.json;
import static io.escrowmq.streams.Format.text;

import io.escrowmq.streams.Context;
import io.escrowmq.streams.Processor;
import io.escrowmq.streams.Topology;
import java.time.Duration;
import java.time.Instant;

/**
 * Emits the orders that are not paid within ten minutes. Events are sent with the order as their
 * ordering key, so a payment arrives after its order.
 */
final class UnpaidOrders {
  private UnpaidOrders() {}

  record OrderEvent(String order, boolean paid, Instant at) {}

  /** The state of an order is the time until which it has to be paid. */
  static final class Deadline implements Processor<String, OrderEvent, Instant, String> {
    @Override
    public void event(String order, OrderEvent event, Context<Instant, String> context) {
      Instant due = context.state();
      if (!event.paid()) {
        due = context.time().plus(Duration.ofMinutes(10));
        context.state(due);
        context.scheduleTimer(due);
      } else if (due != null && context.time().isBefore(due)) {
        context.state(null);
      }
    }

    @Override
    public void timer(String order, Instant due, Context<Instant, String> context) {
      if (due.equals(context.state())) {
        context.emit(order);
        context.state(null);
      }
    }
  }

  static Topology topology() {
    Topology topology = Topology.of("unpaid-orders");
    topology.stream("order-events", json(OrderEvent.class))
        .timestamps(OrderEvent::at)
        .keyBy("by-order", OrderEvent::order, text())
        .process("deadlines", json(Instant.class), new Deadline(), text())
        .to("unpaid-orders");
    return topology;
  }
}
