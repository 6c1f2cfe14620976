package io.escrowmq.tx.rules;

import java.time.Duration;

/**
 * The schedule and the rate limits of check-backs for undecided transactions. The defaults are
 * those of RocketMQ's broker, except that a transaction is finally parked instead of being lost.
 *
 * @param rules the rules for transactions whose message, topic and group override nothing
 * @param groupRatePerSecond the maximum check-backs per second to one producer group
 * @param groupBurst the maximum burst of check-backs to one producer group
 * @param ramp the time in which a reconnected group reaches its full rate
 */
public record CheckPolicy(CheckRules rules, int groupRatePerSecond, int groupBurst, Duration ramp) {

  /** The default rules, with 500 check-backs per second and group. */
  public static final CheckPolicy DEFAULT =
      new CheckPolicy(CheckRules.DEFAULT, 500, 100, Duration.ofSeconds(10));

  public CheckPolicy {
    if (ramp.isNegative()) {
      throw new IllegalArgumentException("ramp must not be negative");
    }
    if (groupRatePerSecond < 1 || groupBurst < 1) {
      throw new IllegalArgumentException("groupRatePerSecond and groupBurst must be at least 1");
    }
  }
}
