package io.escrowmq.slices;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.spring.EscrowTemplate;
import io.escrowmq.spring.Outbox;
import io.escrowmq.test.EscrowServer;
import io.escrowmq.test.EscrowTest;
import io.escrowmq.test.Request;
import java.sql.SQLException;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.SpringBootConfiguration;
import org.springframework.boot.jdbc.test.autoconfigure.JdbcTest;
import org.springframework.test.annotation.DirtiesContext;
import org.springframework.test.context.TestPropertySource;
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

  @Nested
  @DirtiesContext
  @TestPropertySource(properties = "spring.application.name=refused")
  class WithAFailure {
    @Test
    void aPlannedFailureRejectsOneRow(
        EscrowServer server, @Autowired EscrowTemplate template, @Autowired Outbox outbox)
        throws SQLException {
      server.failNext(Request.SEND, 1);
      template.send("relayed", "first");
      template.send("relayed", "second");
      TestTransaction.flagForCommit();
      TestTransaction.end();

      server.topic("relayed").hasTexts("second");
      assertThat(outbox.relays().get(0).rejected(10))
          .singleElement()
          .matches(row -> row.reason().contains("the test injected"));
      assertThat(server.timeLine()).anyMatch(line -> line.contains("sent to relayed: refused"));
    }
  }
}
