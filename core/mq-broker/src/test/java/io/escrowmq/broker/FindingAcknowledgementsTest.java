package io.escrowmq.broker;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.broker.admin.BrokerAdmin;
import io.escrowmq.broker.history.FindingAcknowledgements;
import io.escrowmq.broker.history.FindingAcknowledgements.Acknowledgement;
import io.escrowmq.broker.history.FindingAcknowledgements.SeenFinding;
import io.escrowmq.spi.protocol.audit.Author;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

final class FindingAcknowledgementsTest {

  private final BrokerFixture fixture = BrokerFixture.withDefaults();

  @AfterEach
  void close() {
    fixture.close();
  }

  private FindingAcknowledgements acknowledgements() {
    return BrokerAdmin.of(fixture.broker).acknowledgements();
  }

  private void acknowledge(String mark, String note) throws Exception {
    SeenFinding seen = new SeenFinding("id", "UNREAD_DELETED", "billing", "payments", 3, mark, 7);
    boolean _ =
        Author.of("ann", "rest", note)
            .call(() -> {
              acknowledgements().acknowledge(seen);
              return true;
            });
  }

  @Test
  void theLatestAcknowledgementSurvivesARestart() throws Exception {
    assertThat(acknowledgements().find("id")).isEmpty();
    acknowledge("3", "resent");
    acknowledge("5", "resent \"again\"\n重发");
    Acknowledgement latest = acknowledgements().find("id").orElseThrow();
    assertThat(latest)
        .isEqualTo(new Acknowledgement("5", 7, latest.atMs(), "ann", "resent \"again\"\n重发"));

    fixture.restart();

    assertThat(acknowledgements().find("id")).contains(latest);
    assertThat(acknowledgements().find("other")).isEmpty();
  }

  @Test
  void anAcknowledgementOutlastsTheReportOfALoss() throws Exception {
    acknowledge("3", "resent");
    fixture.time.advance(Duration.ofDays(7).plusHours(1));
    assertThat(acknowledgements().find("id")).isPresent();
    fixture.time.advance(Duration.ofDays(1));
    assertThat(acknowledgements().find("id")).isEmpty();
  }
}
