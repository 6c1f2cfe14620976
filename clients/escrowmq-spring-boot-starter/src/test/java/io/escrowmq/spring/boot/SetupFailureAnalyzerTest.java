package io.escrowmq.spring.boot;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.spring.EscrowListener;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.diagnostics.FailureAnalysis;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;

/**
 * Tests the report that a developer sees when an application fails to start. No test connects to a
 * server.
 */
final class SetupFailureAnalyzerTest {

  private final ApplicationContextRunner application =
      new ApplicationContextRunner()
          .withConfiguration(AutoConfigurations.of(EscrowAutoConfiguration.class));

  static class Twins {

    @EscrowListener(topic = "a", group = "g")
    void one(String text) {}

    @EscrowListener(topic = "b", group = "g", attempts = 0)
    void two(String text) {}
  }

  @Test
  void anAddressWithoutPort() {
    application
        .withPropertyValues("escrowmq.client.servers=localhost")
        .run(context ->
            assertThat(analysis(context.getStartupFailure()).getAction())
                .contains("host:port", "127.0.0.1:9876"));
  }

  @Test
  void anImpossibleNumberOfAttempts() {
    application
        .withBean(Twins.class)
        .run(context ->
            assertThat(analysis(context.getStartupFailure()).getDescription())
                .contains("attempts", "two"));
  }

  private static FailureAnalysis analysis(Throwable failure) {
    return Objects.requireNonNull(new SetupFailureAnalyzer().analyze(failure));
  }
}
