package io.escrowmq.spi.protocol.devices;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Counts the use of a resource that devices share, against a total limit and a limit for each user.
 * Without authentication the user is empty, and only the total limit applies. Thread-safe.
 */
public final class DeviceQuota {
  /** Operators get a warning once this percentage of a limit is used. */
  public static final int WARNING_PERCENT = 80;

  private final Limit total;
  private final Limit perUser;
  private final Map<String, Long> usedByUser = new HashMap<>();
  private long used;

  /**
   * A limit, and the setting with which an operator changes the limit.
   *
   * @param value at least 1
   */
  public record Limit(String setting, long value) {}

  /** Creates a quota of which nothing is used. */
  public DeviceQuota(Limit total, Limit perUser) {
    this.total = total;
    this.perUser = perUser;
  }

  /** Adds the amount, or changes nothing and returns the limit that the amount would exceed. */
  public synchronized Optional<Limit> tryAdd(String user, long amount) {
    if (!user.isEmpty() && usedByUser.getOrDefault(user, 0L) + amount > perUser.value()) {
      return Optional.of(perUser);
    }
    if (used + amount > total.value()) {
      return Optional.of(total);
    }
    add(user, amount);
    return Optional.empty();
  }

  /** Adds the amount regardless of the limits. A negative amount releases quota. */
  public synchronized void add(String user, long amount) {
    used += amount;
    if (!user.isEmpty()) {
      usedByUser.merge(user, amount, (a, b) -> a + b == 0 ? null : a + b);
    }
  }

  /** Returns the amount that all users together use. */
  public synchronized long used() {
    return used;
  }

  /** Returns the limits of which at least {@link #WARNING_PERCENT} is used. */
  public synchronized List<DeviceTrouble> troubles(long nowMs) {
    List<DeviceTrouble> troubles = new ArrayList<>();
    trouble(total, "", used, nowMs).ifPresent(troubles::add);
    usedByUser.forEach(
        (user, amount) -> trouble(perUser, user, amount, nowMs).ifPresent(troubles::add));
    return troubles;
  }

  private static Optional<DeviceTrouble> trouble(
      Limit limit, String user, long amount, long nowMs) {
    long percent = amount * 100 / limit.value();
    return percent < WARNING_PERCENT
        ? Optional.empty()
        : Optional.of(
            new DeviceTrouble(
                DeviceTrouble.Kind.LIMIT_NEAR, user, limit.setting(), percent, nowMs));
  }
}
