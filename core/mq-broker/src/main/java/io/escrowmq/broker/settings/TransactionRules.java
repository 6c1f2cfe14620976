package io.escrowmq.broker.settings;

import io.escrowmq.tx.OperatorDecisions.FourEyes;
import io.escrowmq.tx.requests.ExternalCheck;
import io.escrowmq.tx.rules.CheckPolicy;
import java.util.Map;
import java.util.function.Supplier;

/**
 * What an operator chose about transactions.
 *
 * @param checks when producers are asked about undecided ones
 * @param questionsPerConnection most questions per second to one client on one connection
 * @param fourEyes whether a decision by hand takes two operators
 * @param external opens the checks of producer groups that are not asked over their connections;
 *     each broker opens and closes its own
 */
public record TransactionRules(
    CheckPolicy checks,
    int questionsPerConnection,
    FourEyes fourEyes,
    Supplier<Map<String, ExternalCheck>> external) {

  public static final TransactionRules DEFAULT =
      new TransactionRules(CheckPolicy.DEFAULT, 200, FourEyes.OFF, Map::of);

  /** The check-back policy that counts: no rule may decide what takes two operators. */
  public CheckPolicy policy() {
    return fourEyes.required() ? checks.parkingOnly() : checks;
  }

  public TransactionRules withChecks(CheckPolicy changed) {
    return new TransactionRules(changed, questionsPerConnection, fourEyes, external);
  }
}
