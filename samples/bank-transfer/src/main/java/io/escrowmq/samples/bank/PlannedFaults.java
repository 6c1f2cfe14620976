package io.escrowmq.samples.bank;

import io.escrowmq.samples.bank.contract.Transfer;
import io.escrowmq.samples.bank.credit.CreditFaults;
import io.escrowmq.samples.bank.debit.DebitFaults;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Injects the planned lost outcomes and lost acknowledgements into the services that are not
 * killed.
 */
final class PlannedFaults implements DebitFaults, CreditFaults {
  private final TransferTracker transferTracker;
  private final Set<String> outcomesLost;
  private final Set<String> acknowledgementsLost;

  PlannedFaults(List<PlannedTransfer> plan, TransferTracker transferTracker) {
    this.transferTracker = transferTracker;
    outcomesLost = ids(plan, TransferScenario.OUTCOME_UNKNOWN);
    acknowledgementsLost = ids(plan, TransferScenario.ACKNOWLEDGEMENT_LOST);
  }

  private static Set<String> ids(List<PlannedTransfer> plan, TransferScenario transferScenario) {
    return plan.stream()
        .filter(planned -> planned.scenario() == transferScenario)
        .map(planned -> planned.transfer().id())
        .collect(Collectors.toUnmodifiableSet());
  }

  /** Returns the number of messages that must be delivered twice. */
  int acknowledgementsLost() {
    return acknowledgementsLost.size();
  }

  @Override
  public void beforeDebit(Transfer transfer, String txId) {
    transferTracker.accepted(txId);
  }

  @Override
  public boolean losesOutcome(Transfer transfer) {
    return outcomesLost.contains(transfer.id());
  }

  @Override
  public boolean losesAcknowledgement(Transfer transfer) {
    return acknowledgementsLost.contains(transfer.id());
  }
}
