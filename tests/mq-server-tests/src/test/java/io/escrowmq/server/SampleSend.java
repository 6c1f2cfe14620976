package io.escrowmq.server;

import io.escrowmq.spi.protocol.BrokerServices;
import io.escrowmq.spi.protocol.SendReceipt;
import io.escrowmq.spi.protocol.SendRequestBuilder;
import io.escrowmq.spi.protocol.TransactionHandle;
import io.escrowmq.spi.protocol.TransactionServices;
import io.escrowmq.spi.storage.MessageProperties;
import io.escrowmq.spi.storage.QueueId;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/** Sends messages by calling {@code BrokerServices} directly, without a network. */
final class SampleSend {

  static final InetSocketAddress CLIENT =
      new InetSocketAddress(InetAddress.getLoopbackAddress(), 4321);

  private SampleSend() {}

  static CompletableFuture<SendReceipt> send(
      BrokerServices door, String topic, String key, String body) {
    return send(door, topic, 0, key, body);
  }

  static CompletableFuture<SendReceipt> send(
      BrokerServices door, String topic, int queue, String key, String body) {
    return send(door, "producers", new QueueId(topic, queue), body, properties(key));
  }

  /** Sends a half message for the group {@code producers}, with the unique key unique-KEY. */
  static String half(BrokerServices door, String topic, String key) {
    return half(door, "producers", topic, key);
  }

  /** Sends a half message with the unique key unique-KEY. */
  static String half(BrokerServices door, String group, String topic, String key) {
    Map<String, String> properties = new HashMap<>(properties(key));
    properties.put(MessageProperties.TRANSACTION, "true");
    SendReceipt receipt =
        send(door, group, new QueueId(topic, 0), "half of " + key, properties).join();
    return HexFormat.of().toHexDigits(receipt.positions().getFirst())
        + HexFormat.of().toHexDigits(receipt.queueOffset());
  }

  /** Sends the producer's own decision. */
  static void end(BrokerServices door, String handle, TransactionServices.Decision decision) {
    door.sending()
        .transactions()
        .end(
            new TransactionServices.EndRequest(
                new TransactionHandle(
                    HexFormat.fromHexDigitsToLong(handle, 16, 32),
                    HexFormat.fromHexDigitsToLong(handle, 0, 16)),
                "producers",
                "client-1",
                "",
                decision,
                false,
                true))
        .toCompletableFuture()
        .join();
  }

  private static Map<String, String> properties(String key) {
    return Map.of(MessageProperties.KEYS, key, MessageProperties.UNIQUE_KEY, "unique-" + key);
  }

  private static CompletableFuture<SendReceipt> send(
      BrokerServices door,
      String group,
      QueueId queue,
      String body,
      Map<String, String> properties) {
    return door.sending()
        .send(
            new SendRequestBuilder(queue.topic())
                .sender(group, "client-1", CLIENT, 1)
                .newTopic("", 4)
                .queue(queue.queue())
                .contents(
                    MessageProperties.format(properties),
                    ByteBuffer.wrap(body.getBytes(StandardCharsets.UTF_8)))
                .build())
        .toCompletableFuture();
  }
}
