package io.escrowmq.benchmarks;

import apache.rocketmq.v2.Address;
import apache.rocketmq.v2.AddressScheme;
import apache.rocketmq.v2.ClientType;
import apache.rocketmq.v2.Code;
import apache.rocketmq.v2.Endpoints;
import apache.rocketmq.v2.FilterExpression;
import apache.rocketmq.v2.FilterType;
import apache.rocketmq.v2.HeartbeatRequest;
import apache.rocketmq.v2.HeartbeatResponse;
import apache.rocketmq.v2.MessageQueue;
import apache.rocketmq.v2.QueryAssignmentRequest;
import apache.rocketmq.v2.ReceiveMessageRequest;
import apache.rocketmq.v2.Resource;
import apache.rocketmq.v2.Settings;
import apache.rocketmq.v2.Status;
import apache.rocketmq.v2.Subscription;
import apache.rocketmq.v2.SubscriptionEntry;
import apache.rocketmq.v2.TelemetryCommand;
import io.escrowmq.benchmarks.harness.BenchmarkTarget;
import io.escrowmq.benchmarks.harness.OfficialProducers;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.rocketmq.shaded.com.google.common.net.HostAndPort;
import org.jspecify.annotations.Nullable;

/**
 * Simulates many idle gRPC consumers. Each has its own connection and behaves like the official
 * client: it keeps a telemetry stream open, sends a heartbeat every ten seconds and always has a
 * long poll outstanding. Real official clients would need several threads each, which is too many
 * for 2,000 clients in one process. Thread-safe.
 */
final class IdleGrpcConsumers {

  private static final int GROUPS = 20;
  private static final Duration HEARTBEAT_INTERVAL = Duration.ofSeconds(10);
  private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(90);

  /**
   * The maximum number of clients that connect concurrently, because a server's accept backlog is
   * limited.
   */
  private static final int MAX_CONCURRENT_CONNECTS = 50;

  private final GrpcChannels channels;
  private final String topic;
  private final List<MessageQueue> queues = new CopyOnWriteArrayList<>();
  private final List<Consumer> consumers = new CopyOnWriteArrayList<>();
  private final AtomicInteger connected = new AtomicInteger();
  private final AtomicInteger beats = new AtomicInteger();
  private final AtomicReference<@Nullable String> firstFailure = new AtomicReference<>();
  private final ScheduledExecutorService scheduler =
      Executors.newSingleThreadScheduledExecutor(
          Thread.ofPlatform().daemon().name("light-clients").factory());
  private volatile boolean paused;

  IdleGrpcConsumers(BenchmarkTarget target, boolean encrypted) throws Exception {
    this.channels = new GrpcChannels(target.grpc(), encrypted);
    this.topic = "bench-idle-" + System.nanoTime();
    try (OfficialProducers creating = new OfficialProducers(target)) {
      long _ = creating.create(topic);
      for (int group = 0; group < GROUPS; group++) {
        creating.createGroup(group(group), topic);
      }
    }
    for (int group = 0; group < GROUPS; group++) {
      queues.add(assignment(group));
    }
  }

  private String group(int number) {
    return topic + "-" + number;
  }

  private static Resource resource(String name) {
    return Resource.newBuilder().setName(name).build();
  }

  /** Queries the queue that the server assigns to the consumers of a group. */
  private MessageQueue assignment(int group) {
    HostAndPort address = HostAndPort.fromString(channels.address());
    return channels
        .blocking("assignment")
        .queryAssignment(
            QueryAssignmentRequest.newBuilder()
                .setTopic(resource(topic))
                .setGroup(resource(group(group)))
                .setEndpoints(
                    Endpoints.newBuilder()
                        .setScheme(AddressScheme.IPv4)
                        .addAddresses(
                            Address.newBuilder()
                                .setHost(address.getHost())
                                .setPort(address.getPort())))
                .build())
        .getAssignments(0)
        .getMessageQueue();
  }

  /**
   * Connects the given number of additional consumers and waits until the server has acknowledged a
   * heartbeat from each.
   */
  void connect(int more) throws InterruptedException {
    long deadline = System.nanoTime() + CONNECT_TIMEOUT.toNanos();
    int all = consumers.size() + more;
    while (connected.get() < all) {
      while (consumers.size() < all
          && consumers.size() < connected.get() + MAX_CONCURRENT_CONNECTS) {
        Consumer next = new Consumer(consumers.size());
        consumers.add(next);
        next.begin();
      }
      String reason = firstFailure.get();
      if (reason != null || System.nanoTime() > deadline) {
        throw new IllegalStateException(
            "only " + connected.get() + " of " + all + " clients are connected: " + reason);
      }
      TimeUnit.MILLISECONDS.sleep(1);
    }
    if (all == more) {
      sendHeartbeat();
    }
  }

  /**
   * Sends the heartbeat of the next consumer in round-robin order, paced so that each consumer
   * sends one per heartbeat interval.
   */
  private void sendHeartbeat() {
    if (!paused) {
      consumers.get(beats.getAndIncrement() % consumers.size()).sendHeartbeat();
    }
    var _ =
        scheduler.schedule(
            this::sendHeartbeat,
            HEARTBEAT_INTERVAL.toNanos() / consumers.size(),
            TimeUnit.NANOSECONDS);
  }

  /** Stops sending requests while the server is suspended. */
  void pause() {
    paused = true;
  }

  void resume() {
    paused = false;
    consumers.forEach(Consumer::receiveAgain);
  }

  /** Throws if a request of any connected consumer was rejected or failed. */
  void check() {
    String reason = firstFailure.get();
    if (reason != null) {
      throw new IllegalStateException("a request of a connected client failed: " + reason);
    }
  }

  private void require(Status status) {
    if (status.getCode() != Code.OK) {
      firstFailure.compareAndSet(null, status.getCode() + ": " + status.getMessage());
    }
  }

  /** A simulated consumer with its own connection. */
  private final class Consumer {

    private final GrpcChannels.ClientConnection clientConnection;
    private final int group;
    private final AtomicInteger heard = new AtomicInteger();
    private volatile boolean idle;

    Consumer(int number) {
      this.clientConnection = channels.open("light-" + number + "-" + topic);
      this.group = number % GROUPS;
    }

    void begin() {
      Subscription subscription =
          Subscription.newBuilder()
              .setGroup(resource(group(group)))
              .addSubscriptions(
                  SubscriptionEntry.newBuilder().setTopic(resource(topic)).setExpression(all()))
              .build();
      Settings settings =
          Settings.newBuilder()
              .setClientType(ClientType.PUSH_CONSUMER)
              .setSubscription(subscription)
              .build();
      clientConnection.telemetry(
          TelemetryCommand.newBuilder().setSettings(settings).build(),
          response -> {
            if (response.hasSettings() && heard.get() == 0) {
              sendHeartbeat();
            }
          },
          this::failed);
    }

    private FilterExpression all() {
      return FilterExpression.newBuilder().setType(FilterType.TAG).setExpression("*").build();
    }

    void sendHeartbeat() {
      clientConnection.heartbeat(
          HeartbeatRequest.newBuilder()
              .setClientType(ClientType.PUSH_CONSUMER)
              .setGroup(resource(group(group)))
              .build(),
          this::heard,
          this::failed);
    }

    private void heard(HeartbeatResponse response) {
      require(response.getStatus());
      if (heard.getAndIncrement() == 0) {
        receive();
        int _ = connected.incrementAndGet();
      }
    }

    private void receive() {
      clientConnection.receive(
          ReceiveMessageRequest.newBuilder()
              .setGroup(resource(group(group)))
              .setMessageQueue(queues.get(group))
              .setFilterExpression(all())
              .setBatchSize(32)
              .setAutoRenew(true)
              .setLongPollingTimeout(GrpcChannels.LONG_POLL)
              .build(),
          () -> {
            idle = true;
            if (!paused) {
              // The official client polls again immediately. The short delay avoids a busy loop if
              // the server responds immediately.
              var _ = scheduler.schedule(this::receiveAgain, 100, TimeUnit.MILLISECONDS);
            }
          },
          this::failed);
    }

    void receiveAgain() {
      if (idle) {
        idle = false;
        receive();
      }
    }

    private void failed(Throwable reason) {
      firstFailure.compareAndSet(null, reason.toString());
    }
  }
}
