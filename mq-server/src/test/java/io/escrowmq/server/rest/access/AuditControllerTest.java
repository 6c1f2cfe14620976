package io.escrowmq.server.rest.access;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.spi.protocol.audit.AuditEntry;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class AuditControllerTest {

  @ParameterizedTest
  @CsvSource({"finding.acknowledge, MESSAGES_LOST", "login.failure, LINK_GAP"})
  void onlyTheStoredCodeOfAnAcknowledgementIsTranslated(String action, String shown) {
    AuditEntry entry =
        new AuditEntry(1, "ann", action, "shop", "{\"after\":{\"code\":\"LINK_GAP\"}}");

    assertThat(AuditController.EntryView.of(entry).after().path("code").asString())
        .isEqualTo(shown);
  }
}
