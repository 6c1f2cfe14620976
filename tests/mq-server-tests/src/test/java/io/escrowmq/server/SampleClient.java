package io.escrowmq.server;

import io.escrowmq.spi.protocol.BrokerServices;
import io.escrowmq.spi.protocol.ClientConnection;
import io.escrowmq.spi.protocol.ClientSoftware;
import io.escrowmq.spi.protocol.Heartbeat;
import io.escrowmq.spi.protocol.PullRequest;
import io.escrowmq.spi.protocol.ServerPush;
import io.escrowmq.spi.protocol.Subscription;
import io.escrowmq.spi.storage.QueueId;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;

/** A fake client connection that calls {@code BrokerServices} directly, without a network. */
final class SampleClient implements ClientConnection, AutoCloseable {

  /** The requests and notifications that the broker has pushed, in order. */
  final Queue<ServerPush> told = new ConcurrentLinkedQueue<>();

  private final BrokerServices broker;
  private final String id;

  private SampleClient(BrokerServices broker, String id) {
    this.broker = broker;
    this.id = id;
  }

  /** Joins a consumer group and subscribes to a topic; leaves when it is closed. */
  static SampleClient consuming(BrokerServices broker, String id, String group, String topic) {
    SampleClient client = new SampleClient(broker, id);
    Heartbeat.Consumer consumer =
        new Heartbeat.Consumer(
            group,
            Heartbeat.ConsumeType.PASSIVELY,
            Heartbeat.MessageModel.CLUSTERING,
            Heartbeat.ConsumeFrom.FIRST_OFFSET,
            Set.of(new Subscription(topic, Subscription.TAG, "paid", 1)));
    boolean _ = broker.groups().heartbeat(client, new Heartbeat(id, Set.of(), List.of(consumer)));
    return client;
  }

  /** Joins a producer group; leaves when it is closed. */
  static SampleClient producing(BrokerServices broker, String id, String group) {
    SampleClient client = new SampleClient(broker, id);
    boolean _ = broker.groups().heartbeat(client, new Heartbeat(id, Set.of(group), List.of()));
    return client;
  }

  /** Pulls one message, and commits nothing. */
  void pull(String group, QueueId queue, long offset) {
    Optional<Subscription> all =
        Optional.of(new Subscription(queue.topic(), Subscription.TAG, Subscription.ALL, 1));
    PullRequest request =
        new PullRequest(
            this, id, group, queue, offset, 1, Integer.MAX_VALUE, OptionalLong.empty(), 0, all, 1);
    broker.consuming().pull(request).toCompletableFuture().join().close();
  }

  @Override
  public String id() {
    return id;
  }

  @Override
  public InetSocketAddress remoteAddress() {
    return new InetSocketAddress(InetAddress.getLoopbackAddress(), 4711);
  }

  @Override
  public String clientDescription() {
    return new ClientSoftware("sample", "JAVA", "5.5.0").text();
  }

  @Override
  public boolean isOpen() {
    return true;
  }

  @Override
  public boolean push(ServerPush push) {
    return told.add(push);
  }

  @Override
  public void close() {
    broker.groups().connectionClosed(this);
  }
}
