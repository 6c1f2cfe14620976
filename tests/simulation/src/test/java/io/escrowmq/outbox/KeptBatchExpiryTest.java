package io.escrowmq.outbox;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.broker.outbox.SenderRegistry;
import org.junit.jupiter.api.Test;

/** The library and the broker share no module, so each has its own constant. */
final class KeptBatchExpiryTest {

  @Test
  void relayAndBrokerWaitEquallyLongForEachOther() {
    assertThat(KeptBatchStore.MAX_OUTAGE_MS).isEqualTo(SenderRegistry.MAX_OUTAGE_MS);
  }
}
