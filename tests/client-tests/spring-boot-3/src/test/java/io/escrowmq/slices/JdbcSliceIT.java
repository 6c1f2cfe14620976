package io.escrowmq.slices;

import io.escrowmq.spring.EscrowTemplate;
import io.escrowmq.test.EscrowServer;
import io.escrowmq.test.EscrowTest;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.SpringBootConfiguration;
import org.springframework.boot.test.autoconfigure.jdbc.JdbcTest;
import org.springframework.test.context.transaction.TestTransaction;

/** A test slice has the starter, and its nested classes see the application's server. */
@EscrowTest
@JdbcTest(
    properties = {
      "spring.application.name=slice",
      "spring.jackson.property-naming-strategy=SNAKE_CASE"
    })
@Tag("campaign")
final class JdbcSliceIT {
  @SpringBootConfiguration
  static class Application {}

  record Transfer(String toAccount) {}

  @Autowired private EscrowTemplate messages;

  @Nested
  class Transfers {
    @Test
    void onlyTheCommittedMessageArrivesInTheApplicationsJsonFormat(EscrowServer server) {
      messages.send("transfers", new Transfer("rolled back"));
      TestTransaction.end();

      TestTransaction.start();
      messages.send("transfers", new Transfer("committed"));
      TestTransaction.flagForCommit();
      TestTransaction.end();

      server.topic("transfers").hasTexts("{\"to_account\":\"committed\"}");
    }
  }
}
