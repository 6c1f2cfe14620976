package io.escrowmq.protocol.remoting;

import static io.escrowmq.protocol.remoting.wire.RequestCodes.LOCK_BATCH_MQ;
import static io.escrowmq.protocol.remoting.wire.RequestCodes.PULL_MESSAGE;
import static io.escrowmq.protocol.remoting.wire.RequestCodes.QUERY_CONSUMER_OFFSET;
import static io.escrowmq.protocol.remoting.wire.RequestCodes.UNLOCK_BATCH_MQ;
import static io.escrowmq.protocol.remoting.wire.RequestCodes.UPDATE_CONSUMER_OFFSET;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.spi.storage.QueueId;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

final class LockRequestSequencerTest {
  private static final String LOCKS =
      """
      {"consumerGroup":"g","clientId":"x",
       "mqSet":[{"topic":"t","brokerName":"test-broker","queueId":0}]}
      """;

  @Test
  void aLateUnlockOnAnAbandonedConnectionDoesNotReleaseANewerLock() throws IOException {
    try (ServerFixture fixture = new ServerFixture();
        WireClient abandoned = fixture.client();
        WireClient current = fixture.client()) {
      Map<String, String> slowCommit = Fields.pull("g", "slow");
      slowCommit.put("commitOffset", "1");
      abandoned.tell(UPDATE_CONSUMER_OFFSET, true, slowCommit, new byte[0]);
      sendAndAwaitArrival(abandoned, UNLOCK_BATCH_MQ);
      sendAndAwaitArrival(current, LOCK_BATCH_MQ);

      fixture.broker.gate.complete(null);
      // A lookup runs after the earlier ordered requests of its connection.
      abandoned.call(QUERY_CONSUMER_OFFSET, Fields.pull("g", "t"));
      current.call(QUERY_CONSUMER_OFFSET, Fields.pull("g", "t"));

      assertThat(fixture.broker.lock("g", "other", List.of(new QueueId("t", 0)))).isEmpty();
    }
  }

  private static void sendAndAwaitArrival(WireClient client, int code) throws IOException {
    client.tell(code, true, Map.of(), LOCKS.getBytes(UTF_8));
    client.call(PULL_MESSAGE, Fields.pull("g", "t"));
  }
}
