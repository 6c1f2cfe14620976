package io.escrowmq.spring.boot;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;

class EscrowCommitPropertiesTest {

  private static final String TIMEOUT = "escrowmq.client.commit.timeout=";
  private static final String DEPRECATED_TIMEOUT = "escrowmq.client.commit.patience=";

  @EnableConfigurationProperties(EscrowCommitProperties.class)
  static class Settings {}

  private final ApplicationContextRunner runner =
      new ApplicationContextRunner().withUserConfiguration(Settings.class);

  @Test
  void bothNamesSetTheTimeout() {
    assertSeconds(8);
    assertSeconds(2, TIMEOUT + "2s");
    assertSeconds(3, DEPRECATED_TIMEOUT + "3s");
    assertSeconds(4, TIMEOUT + "4s", DEPRECATED_TIMEOUT + "4000ms");
  }

  @Test
  void differentValuesAreRefused() {
    runner
        .withPropertyValues(TIMEOUT + "2s", DEPRECATED_TIMEOUT + "3s")
        .run(context ->
            assertThat(context)
                .getFailure()
                .rootCause()
                .hasMessageContaining("Remove commit.patience"));
  }

  private void assertSeconds(int expected, String... settings) {
    runner
        .withPropertyValues(settings)
        .run(context ->
            assertThat(context.getBean(EscrowCommitProperties.class).timeout())
                .isEqualTo(Duration.ofSeconds(expected)));
  }
}
