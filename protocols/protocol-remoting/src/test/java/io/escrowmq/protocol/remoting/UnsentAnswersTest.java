package io.escrowmq.protocol.remoting;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escrowmq.protocol.remoting.WireClient.Received;
import java.io.IOException;
import java.util.Map;
import org.junit.jupiter.api.Test;

final class UnsentAnswersTest {

  private static final int BODY_BYTES = 1 << 20;

  @Test
  void whoDoesNotReadIsClosedWhenAllAnswersTogetherTakeTooMuch() throws IOException {
    Map<String, String> limits = Map.of("max-unsent-size", "2MB", "max-outbound-size", "4MB");
    try (ServerFixture fixture = new ServerFixture(limits);
        WireClient deaf = fixture.client();
        WireClient reader = fixture.client()) {
      assertThat(reader.call(310, Fields.send("T"), new byte[BODY_BYTES]).code()).isZero();
      for (int i = 0; i < 50; i++) {
        deaf.tell(11, false, Fields.pull("cg", "T"), new byte[0]);
      }
      await()
          .atMost(WireClient.AWAIT_TIMEOUT)
          .until(() -> fixture.statistic("connections-unread-closed-total") == 1);
      for (int i = 0; i < 5; i++) {
        Received answer = reader.call(11, Fields.pull("cg", "T"));
        assertThat(answer.body()).hasSizeGreaterThan(BODY_BYTES);
      }
      await()
          .atMost(WireClient.AWAIT_TIMEOUT)
          .until(() -> fixture.statistic("answers-unsent-bytes") == 0);
      await().atMost(WireClient.AWAIT_TIMEOUT).until(() -> fixture.statistic("connections") == 1);
    }
  }
}
