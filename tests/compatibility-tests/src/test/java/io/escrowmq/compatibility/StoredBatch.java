package io.escrowmq.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.Properties;
import org.apache.rocketmq.common.message.Message;
import org.apache.rocketmq.common.message.MessageAccessor;
import org.apache.rocketmq.common.message.MessageConst;
import tools.jackson.databind.JsonNode;

/**
 * A batch send. The ids of its messages differ only in their last two characters, so the commitlog
 * indexes them with shared rows.
 */
record StoredBatch(ServerClients clients) implements StoredFeature {
  private static final String TOPIC = "batched";
  private static final int MESSAGE_COUNT = 5;

  @Override
  public String name() {
    return "batch";
  }

  @Override
  public void write(Properties remembered) throws Exception {
    clients.createTopic(TOPIC);
    List<Message> batch = new ArrayList<>();
    for (int i = 0; i < MESSAGE_COUNT; i++) {
      Message message = StoreContent.message(TOPIC, "batched " + i);
      MessageAccessor.putProperty(
          message, MessageConst.PROPERTY_UNIQ_CLIENT_MESSAGE_ID_KEYIDX, uniqueId(i));
      batch.add(message);
    }
    clients.producer().send(batch, clients.queue(TOPIC, 0));
  }

  @Override
  public void verify(Properties remembered) throws Exception {
    assertThat(clients.bodies(TOPIC)).hasSize(MESSAGE_COUNT);
    for (int i = 0; i < MESSAGE_COUNT; i++) {
      JsonNode found = clients.get("/api/v1/messages?topic=" + TOPIC + "&id=" + uniqueId(i));
      assertThat(found.findValuesAsString("body"))
          .as("the messages with the id %s", uniqueId(i))
          .containsExactly("batched " + i);
    }
  }

  private static String uniqueId(int index) {
    return "7F0000010001000000000000000000%02X".formatted(index);
  }
}
