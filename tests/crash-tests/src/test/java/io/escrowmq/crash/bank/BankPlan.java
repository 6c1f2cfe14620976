package io.escrowmq.crash.bank;

import io.escrowmq.crash.bank.Fault.Sort;
import java.time.Duration;
import java.util.List;
import java.util.Set;

/**
 * The parameters of a campaign.
 *
 * @param faults the minimum number of injected kills and pauses, not counting the halts of services
 *     at their fault points; more are injected until kills and halts together reach this number
 * @param sorts the categories of faults
 * @param instances the number of services of each kind on each side
 * @param haltEvery the average number of fault points that a service passes before it halts; 0 for
 *     no halts
 * @param liesPercent the percentage of transactions that send both decisions
 * @param slownessMs how long half of the local transactions wait before their first statement
 * @param patience the timeout for all transfers to finish after the last fault
 */
record BankPlan(
    long seed,
    int faults,
    Set<Sort> sorts,
    int instances,
    int haltEvery,
    int liesPercent,
    int slownessMs,
    ServiceDefect sabotage,
    Duration patience) {

  private static final Set<Sort> KILLS_AND_PAUSES = Set.of(Sort.KILL, Sort.PAUSE);
  private static final int LIES_PERCENT = 15;
  private static final Duration AWAIT_TIMEOUT = Duration.ofMinutes(4);

  /** Returns a short plan for every build, with kills only and frequent halts. */
  static BankPlan quick(long seed, int faults) {
    return new BankPlan(
        seed,
        faults,
        Set.of(Sort.KILL),
        1,
        400,
        LIES_PERCENT,
        0,
        ServiceDefect.NONE,
        AWAIT_TIMEOUT);
  }

  /**
   * Returns a plan with several instances of each service, so that a check-back can reach another
   * instance than the sender.
   */
  static BankPlan wide(long seed, int faults) {
    return new BankPlan(
        seed, faults, KILLS_AND_PAUSES, 2, 150, LIES_PERCENT, 0, ServiceDefect.NONE, AWAIT_TIMEOUT);
  }

  /** Returns a plan that also has network faults between the services and the server. */
  static BankPlan rough(long seed, int faults) {
    return new BankPlan(
        seed,
        faults,
        Set.of(Sort.values()),
        2,
        150,
        LIES_PERCENT,
        0,
        ServiceDefect.NONE,
        AWAIT_TIMEOUT);
  }

  /**
   * Returns a plan with a deliberate defect. Violations are expected, so the final timeout is
   * short.
   */
  static BankPlan sabotaged(long seed, int faults, ServiceDefect sabotage, int slownessMs) {
    return new BankPlan(
        seed,
        faults,
        KILLS_AND_PAUSES,
        1,
        1500,
        LIES_PERCENT,
        slownessMs,
        sabotage,
        Duration.ofSeconds(20));
  }

  /**
   * Returns the faults in the order of {@link Fault}, so that only the seed determines their
   * sequence.
   */
  List<Fault> kinds() {
    return sorts.stream().flatMap(it -> Fault.kinds(it).stream()).sorted().toList();
  }
}
