package io.escrowmq.commandline.messages;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.json.JsonMapper;

final class KeyOrderCheckTest {
  private final KeyOrderCheck order = new KeyOrderCheck();

  private void check(String broker, int queue, long storeMs, boolean approximateOrder) {
    Map<String, Object> message =
        Map.of(
            "broker",
            broker,
            "queue",
            queue,
            "storedAt",
            Instant.ofEpochMilli(storeMs).toString(),
            "keys",
            List.of("k"));
    order.check(JsonMapper.shared().valueToTree(message), approximateOrder);
  }

  @Test
  void theTimeOrTheQueueOrdersAKey() {
    check("a", 0, 1, true);
    check("a", 0, 1, true);
    check("b", 0, 2, false);
    check("b", 1, 2, false);
    assertThat(order.unorderedKey()).isEmpty();
  }

  @Test
  void aKeyOnTwoBrokersInOneMillisecondIsReported() {
    check("a", 0, 1, false);
    check("b", 0, 1, false);
    assertThat(order.unorderedKey()).contains("k");
  }

  @Test
  void aKeyInTwoQueuesOfAnApproximateOrderIsReported() {
    check("a", 0, 1, true);
    check("a", 1, 1, true);
    assertThat(order.unorderedKey()).contains("k");
  }
}
