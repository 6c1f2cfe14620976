package io.escrowmq.benchmarks.streams;

import io.escrowmq.benchmarks.streams.shared.Contender;
import io.escrowmq.benchmarks.streams.shared.Job;
import io.escrowmq.benchmarks.streams.shared.Payment;
import java.util.SplittableRandom;

/**
 * Generates the events, each as a deterministic function of its number. The first events each
 * introduce a new card; later events pick one of those cards pseudo-randomly.
 *
 * @param firstMs the event time of the first event, which is the start of a window
 * @param rekey whether messages are keyed by their number instead of their card
 */
record PaymentGenerator(int cards, long firstMs, boolean rekey) {
  /** The number of events per millisecond of event time. */
  static final int EVENTS_PER_MS = 10;

  private static final String CARD = "card-";
  private static final int SHOPS = 1_000;
  private static final int CENTS_BOUND = 10_000;

  Payment get(int number) {
    SplittableRandom random = new SplittableRandom(number);
    int card = number < cards ? number : random.nextInt(cards);
    return new Payment(
        number,
        CARD + card,
        "shop-" + random.nextInt(SHOPS),
        random.nextInt(CENTS_BOUND),
        firstMs + number / EVENTS_PER_MS);
  }

  Contender.Message message(int number) {
    Payment payment = get(number);
    return new Contender.Message(rekey ? "payment-" + number : payment.card(), payment);
  }

  /** Returns the zero-based index of the window that contains the given time. */
  int window(long timeMs) {
    return Math.toIntExact((timeMs - firstMs) / Job.WINDOW.toMillis());
  }

  static int numberOf(String card) {
    return Integer.parseInt(card, CARD.length(), card.length(), 10);
  }
}
