package io.escrowmq.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Properties;
import org.apache.rocketmq.common.message.Message;
import org.apache.rocketmq.common.message.MessageExt;

/** A resized topic with one message before the resize, and one in the new queue. */
record StoredResize(ServerClients clients) implements StoredFeature {

  private static final String TOPIC = "resized";

  @Override
  public String name() {
    return "resize";
  }

  @Override
  public void write(Properties remembered) throws Exception {
    for (int queue = 0; queue < 2; queue++) {
      clients.ask("PUT", "/api/v1/topics/" + TOPIC, "{\"queues\":" + (queue + 1) + "}");
      clients.producer().send(new Message(TOPIC, new byte[1]), clients.queue(TOPIC, queue));
    }
  }

  @Override
  public void verify(Properties remembered) throws Exception {
    assertThat(new PopClient(clients, "across-resize", TOPIC).pop(2, true))
        .extracting(MessageExt::getQueueId)
        .containsExactly(0);
  }
}
