package io.escrowmq.server.rest.transactions;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.spi.protocol.transactions.AuditEvent;
import io.escrowmq.spi.protocol.transactions.TransactionEntry.Decision;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

final class DecisionDestinationTest {
  private static final String JOINT = "EMQ_SYS_TX_JOINT-0";

  @Test
  void aHalfMessageHasItsOwnPosition() {
    assertThat(commit("card-payments-2"))
        .isEqualTo(new DecisionDestination("card-payments", 2, 7L));
  }

  @Test
  void aMultiMessageTransactionNamesTheTopicsOfItsMessages() {
    assertThat(commit(JOINT, hold("payments-3", "COMMIT"), hold("drafts-0", "ROLLBACK")))
        .isEqualTo(new DecisionDestination("payments", 3, null));
    assertThat(
            commit(
                JOINT,
                hold("payments-3", "COMMIT"),
                hold("fees-0", "COMMIT"),
                hold("fees-1", "COMMIT")))
        .isEqualTo(new DecisionDestination("fees payments", null, null));
    assertThat(commit(JOINT)).isEqualTo(new DecisionDestination("", null, null));
  }

  private static Object hold(String queue, String decision) {
    return Map.of("queue", queue, "decision", decision);
  }

  private static DecisionDestination commit(String queue, Object... holds) {
    return DecisionDestination.of(
        new AuditEvent(
            0,
            "DECIDED",
            0,
            "",
            "bank",
            "key",
            queue,
            "PRODUCER",
            "",
            "",
            Optional.of(Decision.COMMIT),
            7,
            Map.of("holds", List.of(holds))));
  }
}
