package io.escrowmq.server;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.broker.settings.BrokerSettings;
import io.escrowmq.light.internal.MessageValidator;
import java.io.IOException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.core.io.ClassPathResource;

/** The libraries and routines cannot use the broker's classes, so they repeat its limit. */
final class BodyLimitTest {
  private static final int LIMIT_BYTES = BrokerSettings.Limits.DEFAULT.maxMessageBytes();

  @Test
  void theLibrariesHaveTheBrokersLimit() {
    assertThat(MessageValidator.MAX_BODY_BYTES).isEqualTo(LIMIT_BYTES);
  }

  @ParameterizedTest
  @ValueSource(strings = {"postgresql", "mysql"})
  void theRoutinesHaveTheBrokersLimit(String vendor) throws IOException {
    assertThat(
            new ClassPathResource("escrowmq/routines/" + vendor + "/outbox.sql")
                .getContentAsString(UTF_8))
        .contains("length(body) <= " + LIMIT_BYTES + ",");
  }
}
