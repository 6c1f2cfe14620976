package io.escrowmq.spring.boot;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Locale;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.springframework.core.env.StandardEnvironment;
import org.springframework.core.env.SystemEnvironmentPropertySource;
import org.springframework.core.io.ClassPathResource;
import org.springframework.mock.env.MockEnvironment;

/** Tests the warnings about unknown settings. */
class UnknownSettingsTest {

  @Test
  void aTypingErrorIsNamed() {
    assertThat(
            UnknownSettings.in(
                new MockEnvironment()
                    .withProperty("escrowmq.client.server", "${nobody.knows}")
                    .withProperty("escrowmq.client.listener.concurency", "3")
                    .withProperty("escrowmq.other", "of somebody else")))
        .containsExactlyInAnyOrder("escrowmq.client.server", "escrowmq.client.listener.concurency");
  }

  @Test
  void whatExistsIsKnownHoweverItIsWritten() {
    MockEnvironment environment =
        new MockEnvironment()
            .withProperty("escrowmq.client.servers", "127.0.0.1:1")
            .withProperty("escrowmq.client.createTables", "never")
            .withProperty("escrowmq.client.ssl.bundle", "mq")
            .withProperty("escrowmq.client.send.compress-batches", "true")
            .withProperty("escrowmq.client.commit.patience", "1s")
            .withProperty("escrowmq.client.commit.timeout", "1s")
            .withProperty("escrowmq.client.listener.not-retried[0]", "java.io.IOException");
    environment
        .getPropertySources()
        .addLast(
            new SystemEnvironmentPropertySource(
                StandardEnvironment.SYSTEM_ENVIRONMENT_PROPERTY_SOURCE_NAME,
                Map.of(
                    "ESCROWMQ_CLIENT_CREATETABLES", "never",
                    "ESCROWMQ_CLIENT_LISTENER_AUTO_STARTUP", "false")));
    assertThat(UnknownSettings.in(environment)).isEmpty();
  }

  @Test
  void editorsKnowTheSettingsOfListeners() throws IOException {
    String metadata =
        new ClassPathResource("META-INF/spring-configuration-metadata.json")
            .getContentAsString(StandardCharsets.UTF_8);
    assertThat(EscrowListenerProperties.class.getRecordComponents())
        .allSatisfy(one ->
            assertThat(metadata)
                .contains(
                    "\"escrowmq.client.listener."
                        + one.getName().replaceAll("([A-Z])", "-$1").toLowerCase(Locale.ROOT)
                        + "\""));
  }
}
