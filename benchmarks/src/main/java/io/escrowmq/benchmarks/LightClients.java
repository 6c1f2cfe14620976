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
import io.escrowmq.benchmarks.harness.OfficialProducers;
import io.escrowmq.benchmarks.harness.Target;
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
 * Simulates many idle gRPC consumers. Each has its own connection and behaves like the official client: it keeps a telemetry stream open, sends a heartbeat every ten seconds and always has a long poll outstanding. Real official clients would need several threads each, which is too many for 2,000 clients in one process. Thread-safe.
 */
final class LightClients {

  private static final int GROUPS = 20;
  private static final Duration HEARTBEAT = Duration.ofSeconds(10);
  private static final Duration PATIENCE = Duration.ofSeconds(90);

  /**
   * The maximum number of clients that connect concurrently, because a server's accept backlog is limited.
   */
  private static final int BEGINNING = 50;

  private final LightChannels channels;
  private final String topic;
  private final List<MessageQueue> queues = new CopyOnWriteArrayList<>();
  private final List<Consumer> consumers = new CopyOnWriteArrayList<>();
  private final AtomicInteger known = new AtomicInteger();
  private final AtomicInteger beats = new AtomicInteger();
  private final AtomicReference<@Nullable String> refusal = new AtomicReference<>();
  private final ScheduledExecutorService clock =
      Executors.newSingleThreadScheduledExecutor(
          Thread.ofPlatform().daemon().name("light-clients").factory());
  private volatile boolean paused;

  LightClients(Target target, boolean encrypted) throws Exception {
    this.channels = new LightChannels(target.grpc(), encrypted);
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

  /**
   * Queries the queue that the server assigns to the consumers of a group.
   */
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
   * Connects the given number of additional consumers and waits until the server has acknowledged a heartbeat from each.
   */
  void connect(int more) throws InterruptedException {
    long deadline = System.nanoTime() + PATIENCE.toNanos();
    int all = consumers.size() + more;
    while (known.get() < all) {
      while (consumers.size() < all && consumers.size() < known.get() + BEGINNING) {
        Consumer next = new Consumer(consumers.size());
        consumers.add(next);
        next.begin();
      }
      String why = refusal.get();
      if (why != null || System.nanoTime() > deadline) {
        throw new IllegalStateException(
            "only " + known.get() + " of " + all + " clients are connected: " + why);
      }
      TimeUnit.MILLISECONDS.sleep(1);
    }
    if (all == more) {
      beat();
    }
  }

  /**
   * Sends the heartbeat of the next consumer in round-robin order, paced so that each consumer sends one per heartbeat interval.
   */
  private void beat() {
    if (!paused) {
      consumers.get(beats.getAndIncrement() % consumers.size()).beat();
    }
    var _ =
        clock.schedule(this::beat, HEARTBEAT.toNanos() / consumers.size(), TimeUnit.NANOSECONDS);
  }

  /**
   * Stops sending requests while the server is suspended.
   */
  void pause() {
    paused = true;
  }

  void resume() {
    paused = false;
    consumers.forEach(Consumer::receiveAgain);
  }

  /**
   * Throws if a request of any connected consumer was rejected or failed.
   */
  void check() {
    String why = refusal.get();
    if (why != null) {
      throw new IllegalStateException("a request of a connected client failed: " + why);
    }
  }

  private void require(Status status) {
    if (status.getCode() != Code.OK) {
      refusal.compareAndSet(null, status.getCode() + ": " + status.getMessage());
    }
  }

  /**
   * A simulated consumer with its own connection.
   */
  private final class Consumer {

    private final LightChannels.Line line;
    private final int group;
    private final AtomicInteger heard = new AtomicInteger();
    private volatile boolean idle;

    Consumer(int number) {
      this.line = channels.open("light-" + number + "-" + topic);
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
      line.telemetry(
          TelemetryCommand.newBuilder().setSettings(settings).build(),
          answer -> {
            if (answer.hasSettings() && heard.get() == 0) {
              beat();
            }
          },
          this::failed);
    }

    private FilterExpression all() {
      return FilterExpression.newBuilder().setType(FilterType.TAG).setExpression("*").build();
    }

    void beat() {
      line.heartbeat(
          HeartbeatRequest.newBuilder()
              .setClientType(ClientType.PUSH_CONSUMER)
              .setGroup(resource(group(group)))
              .build(),
          this::heard,
          this::failed);
    }

    private void heard(HeartbeatResponse answer) {
      require(answer.getStatus());
      if (heard.getAndIncrement() == 0) {
        receive();
        int _ = known.incrementAndGet();
      }
    }

    private void receive() {
      line.receive(
          ReceiveMessageRequest.newBuilder()
              .setGroup(resource(group(group)))
              .setMessageQueue(queues.get(group))
              .setFilterExpression(all())
              .setBatchSize(32)
              .setAutoRenew(true)
              .setLongPollingTimeout(LightChannels.LONG_POLL)
              .build(),
          () -> {
            idle = true;
            if (!paused) {
              // The official client polls again immediately. The short delay spares a server that
              // responds immediately.
              var _ = clock.schedule(this::receiveAgain, 100, TimeUnit.MILLISECONDS);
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

    private void failed(Throwable why) {
      refusal.compareAndSet(null, why.toString());
    }
  }
}
