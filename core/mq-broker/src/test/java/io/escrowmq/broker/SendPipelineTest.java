package io.escrowmq.broker;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.broker.settings.BrokerSettings;
import io.escrowmq.spi.protocol.SendReceipt;
import io.escrowmq.spi.protocol.SendServices.SendPipeline;
import io.escrowmq.spi.storage.Capability;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Sends that share a write keep their order and their own outcomes. */
final class SendPipelineTest {

  private final BrokerFixture fixture =
      new BrokerFixture(BrokerSettings.DEFAULT, Set.of(Capability.RECORD_BATCHES));

  @AfterEach
  void close() {
    fixture.close();
  }

  @Test
  void sendsShareWritesAndARejectedSendFailsAlone() {
    fixture.topic("orders", 2);
    var _ = fixture.storage.takeBatches();
    SendPipeline pipeline = fixture.broker.sending().pipeline();
    List<CompletionStage<SendReceipt>> sends = new ArrayList<>();
    for (int i = 0; i < 70; i++) {
      sends.add(pipeline.send(Requests.to("orders").queue(i % 2).key("U" + i).body("b").build()));
      assertThat(pipeline.send(Requests.to("orders").queue(9).build()).toCompletableFuture())
          .isCompletedExceptionally();
    }
    pipeline.flush();

    for (int i = 0; i < 70; i++) {
      SendReceipt receipt = BrokerFixture.get(sends.get(i));
      assertThat(receipt.uniqueKey()).isEqualTo("U" + i);
      assertThat(receipt.queue()).isEqualTo(i % 2);
      assertThat(receipt.queueOffset()).isEqualTo(i / 2);
    }
    assertThat(fixture.storage.takeBatches().stream().map(batch -> batch.mutations().size()))
        .containsExactly(64, 6);
    assertThat(fixture.broker.statistics()).containsEntry("sent-messages-total", 70L);
  }
}
