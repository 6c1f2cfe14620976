package io.escrowmq.benchmarks.streams;

import io.escrowmq.benchmarks.streams.shared.Contender;
import io.escrowmq.benchmarks.streams.shared.Job;
import io.escrowmq.benchmarks.streams.shared.Payment;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Computes the results of the SQL queries in plain Java. No two results of a query have the same
 * id.
 */
final class SqlExpectedResults {
  /**
   * The number of {@link #closingEvents}. Each has its own key, and there are enough keys to reach
   * every queue.
   */
  private static final int CLOSING_EVENTS = 2_000;

  /**
   * The number of events in one second of event time. The queries' watermark lags by one second,
   * and therefore by this many events.
   */
  static final int EVENTS_PER_SECOND = 1_000 * PaymentGenerator.EVENTS_PER_MS;

  private SqlExpectedResults() {}

  /** Returns events that move the watermark past a backlog, and have no results of their own. */
  static List<Contender.Message> closingEvents(PaymentGenerator generator, int events) {
    long atMs = generator.get(events).atMs() + 3 * Job.WINDOW.toMillis();
    return IntStream.range(0, CLOSING_EVENTS)
        .mapToObj(i ->
            new Contender.Message(
                "end-" + i, new Payment(2L * (events + i), "end-" + i, "", 0, atMs)))
        .toList();
  }

  /**
   * Returns the number of the event that completes a result. For a window or a pattern, that event
   * moves the watermark past the result.
   */
  static int completingEvent(Job.Shape shape, int resultId) {
    int window = (int) Job.WINDOW.toMillis() * PaymentGenerator.EVENTS_PER_MS;
    return switch (shape) {
      case WINDOW -> (resultId / window + 1) * window + EVENTS_PER_SECOND;
      case PATTERN -> resultId + EVENTS_PER_SECOND;
      default -> resultId;
    };
  }

  static void forEach(
      Job.Shape shape, PaymentGenerator generator, int events, Consumer<Payment.Fee> results) {
    Stream<Payment> payments = IntStream.range(0, events).mapToObj(generator::get);
    switch (shape) {
      case FILTER -> payments.filter(Payment::costsFee).map(Payment::fee).forEach(results);
      case JOIN ->
          payments
              .filter(it -> it.id() % 2 == 1)
              .map(it -> pair(generator.get((int) it.id() - 1), it))
              .forEach(results);
      case WINDOW -> {
        Map<String, Payment.Fee> sums = new HashMap<>();
        payments.forEach(it ->
            sums.merge(
                it.card() + "/" + generator.window(it.atMs()),
                new Payment.Fee(it.id(), it.card(), it.cents()),
                (sum, next) ->
                    new Payment.Fee(next.id(), next.card(), sum.cents() + next.cents())));
        sums.values().forEach(results);
      }
      case PATTERN -> {
        Map<String, Payment> latest = new HashMap<>();
        payments.forEach(it -> {
          Payment previous = latest.put(it.card(), it);
          if (previous != null
              && previous.cents() < 2_000
              && it.cents() >= 8_000
              && it.atMs() - previous.atMs() < Job.WINDOW.toMillis()) {
            results.accept(pair(previous, it));
          }
        });
      }
      case STATELESS, COUNT, WINDOWED ->
          throw new IllegalArgumentException(shape + " is not an SQL query");
    }
  }

  private static Payment.Fee pair(Payment first, Payment second) {
    return new Payment.Fee(second.id(), first.card(), first.cents() + second.cents());
  }
}
