package io.escrowmq.links.connector;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.links.protocol.MessageFingerprint;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.MessageBuilder;
import io.escrowmq.spi.storage.QueueId;
import java.nio.ByteBuffer;
import java.util.List;
import org.junit.jupiter.api.Test;

final class RocketMqClientTest {

  @Test
  void aPulledBodyMustMatchItsChecksum() {
    Message message =
        new MessageBuilder()
            .queue(new QueueId("payments", 0))
            .body(ISO_8859_1.encode("pay 200"))
            .build();
    ByteBuffer record = ByteBuffer.allocate(message.size()).put(message.bytes()).flip();
    Message.stamp(record, 7, 0, 0);
    assertThat(RocketMqClient.split(record.duplicate(), 7)).hasSize(1);

    record.put(ISO_8859_1.decode(record.duplicate()).toString().indexOf("200"), (byte) '3');

    assertThatThrownBy(() -> RocketMqClient.split(record, 7))
        .isInstanceOf(BrokerException.class)
        .hasMessageContainingAll("offset 7", "checksum");
  }

  @Test
  void theMessageBeforeADamagedOneIsCopied() {
    Message intact =
        new MessageBuilder()
            .queue(new QueueId("payments", 0))
            .body(ISO_8859_1.encode("pay 200"))
            .build()
            .stamped(7, 0, 0);
    for (int damaged = intact.size(); damaged < 2 * intact.size(); damaged++) {
      ByteBuffer records =
          ByteBuffer.allocate(2 * intact.size())
              .put(intact.bytes())
              .put(intact.stamped(8, 0, 0).bytes())
              .flip();
      records.put(damaged, (byte) ~records.get(damaged));
      assertThat(RocketMqClient.split(records, 7))
          .startsWith(intact)
          .allMatch(it -> it.body().equals(intact.body()));
    }
  }

  private static Message payment(String body, long offset) {
    return new MessageBuilder()
        .queue(new QueueId("payments", 0))
        .body(ISO_8859_1.encode(body))
        .build()
        .stamped(offset, 0, 0);
  }

  @Test
  void anotherMessageAtACopiedOffsetStopsTheQueue() {
    MessageFingerprint copied = MessageFingerprint.of(payment("pay 200", 7));

    RocketMqClient.requireSame(copied, List.of(payment("pay 200", 7), payment("pay 300", 8)));
    RocketMqClient.requireSame(copied, List.of());

    assertThatThrownBy(() -> RocketMqClient.requireSame(copied, List.of(payment("pay 300", 7))))
        .hasMessageContaining("another message at offset 7");
  }
}
