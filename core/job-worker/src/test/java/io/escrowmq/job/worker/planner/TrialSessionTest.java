package io.escrowmq.job.worker.planner;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.job.protocol.PlannerResponse;
import io.escrowmq.job.protocol.SampledMessage;
import java.time.Instant;
import java.util.Base64;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

final class TrialSessionTest {

  private final TrialSession session = new TrialSession();

  private static List<SampledMessage> messages(int count, String body) {
    String encoded = Base64.getEncoder().encodeToString(body.getBytes(UTF_8));
    return Collections.nCopies(
        count, new SampledMessage("t", "id", "", "", List.of(), Map.of(), 1, 1, 0, encoded));
  }

  private PlannerResponse.TrialProgress advance() {
    return (PlannerResponse.TrialProgress) session.advance(Instant.ofEpochMilli(1), false);
  }

  @Test
  void followsNewMessagesUpToTheLimitOfResults() {
    session.add(messages(1, "{\"n\":1}"));
    session.start("SELECT n FROM t", List.of(), 10);
    assertThat(advance().rows()).hasSize(1);

    session.add(messages(10_000, "{\"n\":2}"));
    PlannerResponse.TrialProgress progress = advance();
    assertThat(progress.rows())
        .hasSize(9_999)
        .containsOnly(new PlannerResponse.TrialRow("result", Map.of("n", "2"), false));
    assertThat(progress.full()).isTrue();
  }

  @Test
  void limitsTheNumberOfMessages() {
    assertThat(session.add(messages(100_000, "{}"))).isTrue();
    assertThat(session.add(messages(2, "{}"))).isFalse();
  }

  @Test
  void limitsTheSizeOfTheSample() {
    assertThat(session.add(messages(31, "x".repeat(1 << 20)))).isTrue();
    assertThat(session.add(messages(2, "x".repeat(1 << 20)))).isFalse();
  }
}
