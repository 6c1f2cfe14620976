package io.escrowmq.node;

import io.escrowmq.spi.protocol.BrokerServices;
import io.escrowmq.spi.protocol.SendReceipt;
import io.escrowmq.spi.protocol.SendRequestBuilder;
import io.escrowmq.spi.storage.MessageProperties;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/** Sends through the broker's door, without a network. */
final class SampleSend {

  static final String TOPIC = "sample";
  static final String GROUP = "producers";
  private static final InetSocketAddress CLIENT =
      new InetSocketAddress(InetAddress.getLoopbackAddress(), 4321);

  private SampleSend() {}

  static CompletableFuture<SendReceipt> send(BrokerServices door) {
    return send(door, 0, Map.of(), new byte[] {1, 2, 3});
  }

  static CompletableFuture<SendReceipt> send(
      BrokerServices door, int queue, Map<String, String> properties, byte[] body) {
    return door.sending()
        .send(
            new SendRequestBuilder(TOPIC)
                .sender(GROUP, "client-1", CLIENT, 1)
                .newTopic("", 4)
                .queue(queue)
                .contents(MessageProperties.format(properties), ByteBuffer.wrap(body))
                .build())
        .toCompletableFuture();
  }
}
