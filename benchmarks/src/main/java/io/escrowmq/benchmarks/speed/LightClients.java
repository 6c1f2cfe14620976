package io.escrowmq.benchmarks.speed;

import io.escrowmq.benchmarks.speed.shared.BrokerClients;
import io.escrowmq.benchmarks.speed.shared.MeasuredBroker.ReadListener;
import io.escrowmq.benchmarks.speed.shared.MessageSender;
import io.escrowmq.benchmarks.speed.shared.TopicSpec;
import io.escrowmq.light.EscrowClient;
import io.escrowmq.light.Listening;
import io.escrowmq.light.Received;
import java.time.Duration;
import java.util.UUID;

/** Senders and consumers that share one light client. */
final class LightClients implements BrokerClients, AutoCloseable {

  private static final Duration TIMEOUT = Duration.ofMinutes(1);
  private static final int READ_BATCH_SIZE = 1_024;
  private static final int READ_THREADS = 2;

  private final EscrowClient client;

  LightClients(String nameServer) {
    this.client = EscrowClient.at(nameServer).timeout(TIMEOUT).start();
  }

  @Override
  public MessageSender sender(TopicSpec topic) {
    return new LightSender(client, topic);
  }

  @Override
  public AutoCloseable read(TopicSpec topic, ReadListener listener) {
    // A new consumer group starts at the beginning of the topic.
    return client.listen(
        Listening.to(topic.name(), "reader-" + UUID.randomUUID())
            .byQueue()
            .concurrency(READ_THREADS),
        READ_BATCH_SIZE,
        messages -> {
          long bodyBytes = 0;
          for (Received message : messages) {
            bodyBytes += message.body().length;
          }
          listener.received(messages.size(), bodyBytes);
        });
  }

  @Override
  public void close() {
    client.close();
  }
}
