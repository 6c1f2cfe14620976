package io.escrowmq.samples.streams.sql;

import static java.util.Objects.requireNonNullElse;

import io.escrowmq.light.Outgoing;
import java.math.BigDecimal;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.IntStream;

/**
 * Generates card payments, orders and receipts, and computes in plain Java the results that the
 * jobs must produce. Not thread-safe.
 */
final class ShopTraffic {
  static final List<String> TOPICS = List.of("cards", "payments", "orders", "receipts");
  private static final int CARDS = 10;
  private static final int ORDERS_PER_STEP = 5;

  /**
   * The maximum number of small payments in one alert. Each card pays once a minute, and the fraud
   * job's pattern must match within less than ten minutes.
   */
  private static final int MAX_PROBES = 9;

  /**
   * The number of different keys among the final events. It is large enough to reach every queue,
   * so that all watermarks advance.
   */
  private static final int CLOSING_KEYS = 100;

  private static final ZoneId ZONE = ZoneId.of("Europe/Berlin");

  /**
   * The time of the first event. Daylight saving time begins on the next day, so the daily totals
   * include a day of 23 hours.
   */
  private static final Instant START = Instant.parse("2024-03-30T12:00:00Z");

  private final Random random;
  private final int[] probes = new int[CARDS];
  private final Map<Integer, List<String>> dueReceipts = new HashMap<>();
  private final List<String> alerts = new ArrayList<>();
  private final List<String> unpaid = new ArrayList<>();
  private final Map<String, BigDecimal> revenue = new TreeMap<>();
  private int step;

  ShopTraffic(long seed) {
    random = new Random(seed);
  }

  List<Outgoing> cards() {
    return IntStream.range(0, CARDS)
        .mapToObj(card ->
            message("cards", "c" + card, "{'card':'c%1$s','phone':'555-010%1$s'}".formatted(card)))
        .toList();
  }

  /** Returns the next minute of payments, and the next ten minutes of orders. */
  List<Outgoing> next() {
    List<Outgoing> messages = advance();
    for (int card = 0; card < CARDS; card++) {
      messages.add(pay(card));
    }
    for (int number = 0; number < ORDERS_PER_STEP; number++) {
      messages.add(placeOrder("o" + step + "-" + number));
    }
    return messages;
  }

  /**
   * Returns the outstanding receipts, and then much later events, which close all windows and have
   * no results.
   */
  List<Outgoing> finish() {
    List<Outgoing> messages = new ArrayList<>();
    while (!dueReceipts.isEmpty()) {
      messages.addAll(advance());
    }
    step += 1_000;
    for (int key = 0; key < CLOSING_KEYS; key++) {
      String id = "end" + key;
      messages.addAll(
          List.of(payment(id, BigDecimal.TEN), order(id, "end", BigDecimal.TEN), receipt(id)));
    }
    return messages;
  }

  /** The bodies of the alerts. */
  List<String> alerts() {
    return alerts;
  }

  /** The id and the amount of each unpaid order. */
  List<String> unpaid() {
    return unpaid;
  }

  /** The shop, the start of the day and the total of each day. */
  List<String> revenue() {
    return revenue.entrySet().stream().map(it -> it.getKey() + " " + it.getValue()).toList();
  }

  private List<Outgoing> advance() {
    List<String> paid = requireNonNullElse(dueReceipts.remove(++step), List.of());
    return new ArrayList<>(paid.stream().map(this::receipt).toList());
  }

  private Outgoing pay(int card) {
    boolean small = random.nextInt(10) < 6;
    int cents = small ? 1 + random.nextInt(199) : 200 + random.nextInt(100_000);
    BigDecimal amount = BigDecimal.valueOf(cents, 2);
    if (cents > 50_000 && probes[card] >= 3) {
      alerts.add(
          "{\"card\":\"c%1$s\",\"phone\":\"555-010%1$s\",\"tries\":%2$s,\"amount\":%3$s}"
              .formatted(card, Math.min(probes[card], MAX_PROBES), amount));
    }
    probes[card] = small ? probes[card] + 1 : 0;
    return payment("c" + card, amount);
  }

  private Outgoing placeOrder(String id) {
    String shop = "shop" + random.nextInt(3);
    BigDecimal amount = BigDecimal.valueOf(1 + random.nextInt(20_000), 2);
    int stepsUntilPaid = 1 + random.nextInt(5);
    dueReceipts.computeIfAbsent(step + stepsUntilPaid, due -> new ArrayList<>()).add(id);
    if (stepsUntilPaid > 3) {
      unpaid.add(id + " " + amount);
    }
    revenue.merge(
        shop + " " + LocalDate.ofInstant(orderTime(), ZONE).atStartOfDay(ZONE).toInstant(),
        amount,
        BigDecimal::add);
    return order(id, shop, amount);
  }

  private Outgoing payment(String card, BigDecimal amount) {
    return message(
        "payments",
        card,
        "{'id':'%1$s-%2$s','card':'%1$s','amount':%3$s,'ts':'%4$s'}"
            .formatted(card, step, amount, START.plus(Duration.ofMinutes(step))));
  }

  private Outgoing order(String id, String shop, BigDecimal amount) {
    return message(
        "orders",
        id,
        "{'id':'%s','shop':'%s','amount':%s,'ts':'%s'}".formatted(id, shop, amount, orderTime()));
  }

  private Outgoing receipt(String id) {
    return message("receipts", id, "{'order_id':'%s','ts':'%s'}".formatted(id, orderTime()));
  }

  private Instant orderTime() {
    return START.plus(Duration.ofMinutes(10L * step));
  }

  private static Outgoing message(String topic, String key, String json) {
    return Outgoing.to(topic, json.replace('\'', '"')).orderedBy(key);
  }
}
