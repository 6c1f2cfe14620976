package io.escrowmq.broker.settings;

import io.escrowmq.tx.OperatorDecisions.FourEyes;
import io.escrowmq.tx.requests.ExternalCheck;
import io.escrowmq.tx.rules.CheckPolicy;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;

/**
 * The transaction settings.
 *
 * @param checks when check-backs are sent for undecided transactions
 * @param checkBacksPerConnection the maximum number of check-backs per second to one client on one
 *     connection
 * @param fourEyes whether a manual decision requires two operators
 * @param external creates the external checks, by producer group, that replace check-backs over the
 *     producers' connections; each broker creates and closes its own instances
 * @param oneServicePerUser the topics, or {@code *}, on which all producers without a group that
 *     have the same user belong to one service
 */
public record TransactionRules(
    CheckPolicy checks,
    int checkBacksPerConnection,
    FourEyes fourEyes,
    Supplier<Map<String, ExternalCheck>> external,
    Set<String> oneServicePerUser) {

  public static final TransactionRules DEFAULT =
      new TransactionRules(CheckPolicy.DEFAULT, 200, FourEyes.OFF, Map::of, Set.of());

  public TransactionRules withChecks(CheckPolicy changed) {
    return new TransactionRules(
        changed, checkBacksPerConnection, fourEyes, external, oneServicePerUser);
  }
}
