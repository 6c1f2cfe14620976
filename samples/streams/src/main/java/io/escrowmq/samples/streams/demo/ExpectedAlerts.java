package io.escrowmq.samples.streams.demo;

import io.escrowmq.samples.streams.FraudAlert.Alert;
import io.escrowmq.samples.streams.FraudAlert.Customer;
import io.escrowmq.samples.streams.FraudAlert.Payment;
import java.io.PrintStream;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;

/** The expected alerts, computed without the streams library. */
record ExpectedAlerts(int payments, List<Alert> alerts) {
  private static final int MAX_LISTED = 5;

  /**
   * Computes the alerts. The payments must be in time order, and no card may have two at the same
   * time.
   */
  static ExpectedAlerts of(Map<String, Customer> customers, List<Payment> payments) {
    Map<String, Deque<Instant>> lastMinute = new HashMap<>();
    List<Alert> alerts = new ArrayList<>();
    for (Payment payment : payments) {
      Deque<Instant> times = lastMinute.computeIfAbsent(payment.card(), card -> new ArrayDeque<>());
      times.removeIf(time -> !time.isAfter(payment.at().minusSeconds(60)));
      times.add(payment.at());
      if (times.size() > 3) {
        String phone = Objects.requireNonNull(customers.get(payment.customer())).phone();
        alerts.add(new Alert(phone, payment.card(), payment.at(), times.size()));
      }
    }
    return new ExpectedAlerts(payments.size(), alerts);
  }

  /**
   * Prints how the stored alerts differ from the expected ones. Returns true if each expected alert
   * is stored exactly once and there are no others.
   */
  boolean agreesWith(List<Alert> stored, PrintStream out) {
    List<Alert> missing = without(alerts, stored);
    List<Alert> surplus = without(stored, alerts);
    out.printf(Locale.ROOT, "%n%6d payments were sent%n", payments);
    out.printf(Locale.ROOT, "%6d alerts by a plain recount of them%n", alerts.size());
    out.printf(
        Locale.ROOT,
        "%6d alerts in the topic: %d missing, %d too many%n",
        stored.size(),
        missing.size(),
        surplus.size());
    missing.stream().limit(MAX_LISTED).forEach(it -> out.println("       missing: " + it));
    surplus.stream().limit(MAX_LISTED).forEach(it -> out.println("       too many: " + it));
    boolean agree = missing.isEmpty() && surplus.isEmpty();
    out.println(agree ? "Every alert is there, exactly once." : "THE ALERTS DIFFER.");
    return agree;
  }

  /** Returns the multiset difference: each element of {@code others} removes one equal element. */
  private static List<Alert> without(List<Alert> some, List<Alert> others) {
    Map<Alert, Integer> left = new HashMap<>();
    others.forEach(it -> left.merge(it, 1, Integer::sum));
    List<Alert> rest = new ArrayList<>();
    for (Alert alert : some) {
      if (left.merge(alert, -1, Integer::sum) < 0) {
        rest.add(alert);
      }
    }
    return rest;
  }
}
