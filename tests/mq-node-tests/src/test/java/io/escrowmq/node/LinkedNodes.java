package io.escrowmq.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escrowmq.archive.ArchiveOptions;
import io.escrowmq.links.connector.LinkSettings;
import io.escrowmq.links.connector.RemoteServers;
import io.escrowmq.links.connector.SiteSettings;
import io.escrowmq.links.session.TopicMapping;
import io.escrowmq.spi.protocol.SendReceipt;
import io.escrowmq.spi.protocol.SendRequest;
import io.escrowmq.spi.protocol.SendRequestBuilder;
import io.escrowmq.spi.protocol.TopicConfig;
import io.escrowmq.spi.protocol.links.LinkStatus;
import io.escrowmq.spi.storage.QueueBounds;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.StorageContext;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.stream.Stream;

/** Starts linked nodes in this JVM, and closes them. */
final class LinkedNodes implements AutoCloseable {

  static final Duration TIMEOUT = Duration.ofMinutes(5);

  /** Storage options with which retention deletes messages soon. */
  static final Map<String, String> SMALL_SEGMENTS =
      Map.of(
          "ring-bytes",
          "8388608",
          "segment-bytes",
          "1048576",
          "first-segment-bytes",
          "1048576",
          "retention-interval-ms",
          "200");

  private final Deque<EscrowNode> nodes = new ConcurrentLinkedDeque<>();

  static NodeSettings settings(Path directory, Map<String, String> storageOptions) {
    return settings(directory, storageOptions, Optional.empty());
  }

  static NodeSettings settings(
      Path directory, Map<String, String> storageOptions, Optional<ArchiveOptions> archive) {
    NodeSettings usual = NodeSettings.defaults(directory);
    return new NodeSettings(
        usual.bindAddress(),
        usual.advertisedAddress(),
        usual.storageType(),
        usual.storage().withOptions(storageOptions),
        usual.broker(),
        List.of(),
        Map.of("remoting", Map.of("name-server-port", "0", "port", "0")),
        usual.shutdownGrace(),
        SiteSettings.DEFAULT,
        archive);
  }

  static SiteSettings site(
      String name, String centre, String up, String down, long maxBytesPerSecond) {
    return new SiteSettings(
        name,
        "",
        List.of(
            new LinkSettings(
                "centre",
                LinkSettings.Kind.ESCROWMQ,
                new RemoteServers(List.of(centre), name, "", Optional.empty()),
                TopicMapping.parseAll(up),
                TopicMapping.parseAll(down),
                maxBytesPerSecond,
                Duration.ZERO)));
  }

  EscrowNode start(NodeSettings settings, String... topics) {
    return start(settings, StorageContext.system(), topics);
  }

  EscrowNode start(NodeSettings settings, StorageContext context, String... topics) {
    EscrowNode node = EscrowNode.start(settings, context);
    nodes.push(node);
    Stream.of(topics).forEach(it -> node.broker().topics().createOrUpdate(TopicConfig.of(it, 1)));
    return node;
  }

  static String address(EscrowNode node) {
    return "127.0.0.1:" + node.broker().identity().address().getPort();
  }

  static SendRequest request(String topic, String properties, byte[] body) {
    return new SendRequestBuilder(topic)
        .queue(0)
        .sender(
            "p",
            "",
            new InetSocketAddress(InetAddress.getLoopbackAddress(), 1),
            System.currentTimeMillis())
        .contents(properties, ByteBuffer.wrap(body))
        .build();
  }

  static CompletableFuture<SendReceipt> send(EscrowNode node, String topic, byte[] body) {
    return node.broker().sending().send(request(topic, "", body)).toCompletableFuture();
  }

  static QueueBounds bounds(EscrowNode node, String topic) {
    return node.broker().offsets().bounds(new QueueId(topic, 0));
  }

  static void awaitCount(EscrowNode node, String topic, long messages) {
    await()
        .atMost(TIMEOUT)
        .pollInterval(Duration.ofMillis(20))
        .until(() -> bounds(node, topic).max() >= messages);
    assertThat(bounds(node, topic).max()).isEqualTo(messages);
  }

  static String problems(EscrowNode node) {
    return node.broker().links().admin().list().stream()
        .map(LinkStatus::problems)
        .toList()
        .toString();
  }

  @Override
  public void close() {
    nodes.forEach(EscrowNode::close);
  }
}
