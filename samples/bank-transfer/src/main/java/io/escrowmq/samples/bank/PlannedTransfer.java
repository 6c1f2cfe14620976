package io.escrowmq.samples.bank;

import io.escrowmq.samples.bank.contract.Transfer;
import io.escrowmq.samples.bank.debit.DebitDatabase;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.SplittableRandom;

/** A transfer and its planned scenario. */
record PlannedTransfer(Transfer transfer, TransferScenario scenario) {
  private static final int MAX_AMOUNT_CENTS = 200_00;

  /**
   * The maximum number of transfers in the instance that is killed, where each one blocks a thread.
   */
  private static final int MAX_KILLED = 40;

  /** Plans a run. The same seed gives the same plan. */
  static List<PlannedTransfer> plan(int transfers, int accounts, long seed) {
    SplittableRandom random = new SplittableRandom(seed);
    List<PlannedTransfer> plan = new ArrayList<>(transfers);
    int killed = 0;
    for (int i = 0; i < transfers; i++) {
      TransferScenario transferScenario = scenario(i % 20);
      if (transferScenario.killsItsSender() && ++killed > MAX_KILLED) {
        transferScenario = TransferScenario.PLAIN;
      }
      long amountCents = 1_00L + random.nextInt(MAX_AMOUNT_CENTS);
      if (transferScenario == TransferScenario.REFUSED) {
        amountCents += DebitDatabase.TRANSFER_LIMIT_CENTS;
      }
      String id = String.format(Locale.ROOT, "T%07d", i);
      plan.add(
          new PlannedTransfer(
              new Transfer(id, random.nextInt(accounts), random.nextInt(accounts), amountCents),
              transferScenario));
    }
    return List.copyOf(plan);
  }

  /**
   * Of every twenty transfers, two are rejected, one loses its outcome, one loses its
   * acknowledgement, and two have their sender killed.
   */
  private static TransferScenario scenario(int slot) {
    return switch (slot) {
      case 3, 13 -> TransferScenario.REFUSED;
      case 5 -> TransferScenario.OUTCOME_UNKNOWN;
      case 8 -> TransferScenario.ACKNOWLEDGEMENT_LOST;
      case 11 -> TransferScenario.KILLED_AFTER_DEBIT;
      case 17 -> TransferScenario.KILLED_BEFORE_DEBIT;
      default -> TransferScenario.PLAIN;
    };
  }
}
