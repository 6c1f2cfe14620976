package io.escrowmq.server.testing;

import io.escrowmq.node.NodeEnvironment;
import io.escrowmq.server.EscrowServer;
import io.escrowmq.server.NodeLifecycle;
import io.escrowmq.server.WarmUp;
import io.escrowmq.spi.protocol.BrokerServices;
import io.escrowmq.spi.protocol.TopicConfig;
import io.escrowmq.spi.storage.Disk;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.StorageContext;
import io.escrowmq.spi.storage.TimeSource;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import org.springframework.context.ConfigurableApplicationContext;

/** A server whose clock and failures a test controls. Not thread-safe. */
record TestedServer(ConfigurableApplicationContext context, TestEnvironment environment)
    implements AutoCloseable {

  /**
   * The maximum step by which the clock advances. It is shorter than the timeout after which the
   * server considers a client without heartbeats dead.
   */
  private static final Duration STEP = Duration.ofSeconds(20);

  private static final int MAX_MESSAGES = 10_000;

  /** The test doubles that the server runs with. */
  private record TestEnvironment(
      MovableTimeSource time, BrokerInterceptor interceptor, AtomicReference<MovableTimer> timer) {

    static TestEnvironment create() {
      MovableTimeSource time = new MovableTimeSource();
      return new TestEnvironment(
          time,
          new BrokerInterceptor(
              new EventTimeline(time), new PlannedFailures(), new KeepAliveReplayer()),
          new AtomicReference<>());
    }

    NodeEnvironment nodeEnvironment() {
      return new NodeEnvironment(
          new StorageContext(time, Disk.real()),
          () -> {
            MovableTimer made = new MovableTimer(time);
            timer.set(made);
            return made;
          },
          interceptor::around);
    }
  }

  static TestedServer start(List<String> arguments) {
    TestEnvironment environment = TestEnvironment.create();
    return new TestedServer(
        EscrowServer.run(environment.nodeEnvironment(), arguments.toArray(String[]::new)),
        environment);
  }

  /** Starts a server on the machine's clock and without injected failures. */
  static TestedServer startOrdinary(List<String> arguments) {
    return new TestedServer(
        EscrowServer.run(NodeEnvironment.ofMachine(), arguments.toArray(String[]::new)),
        TestEnvironment.create());
  }

  void warmUp() throws IOException {
    WarmUp.runOn(context.getBean(NodeLifecycle.class).require(), context.getBean(TimeSource.class));
  }

  /**
   * Advances the clock in steps. Connected clients stay connected, because their heartbeats are
   * replayed after each step.
   */
  void advance(long ms) {
    Duration left = Duration.ofMillis(ms);
    while (left.isPositive()) {
      Duration step = left.compareTo(STEP) < 0 ? left : STEP;
      environment.time().advance(step);
      environment.interceptor().clients().replay();
      @Nullable MovableTimer timer = environment.timer().get();
      if (timer != null) {
        timer.runDueTasks();
      }
      left = left.minus(step);
    }
    environment.interceptor().timeline().add(Duration.ofMillis(ms) + " passed at once");
  }

  void fail(String request, int times) {
    environment.interceptor().failures().plan(request, times);
  }

  List<String> events() {
    return environment.interceptor().timeline().lines();
  }

  List<String> messages(String topic) {
    BrokerServices broker = context.getBean(NodeLifecycle.class).require().services();
    List<String> all = new ArrayList<>();
    int queues = broker.topics().configured(topic).map(TopicConfig::readQueues).orElse(0);
    for (int queue = 0; queue < queues; queue++) {
      QueueId id = new QueueId(topic, queue);
      long from = broker.offsets().bounds(id).min();
      for (Message message : broker.offsets().look(id, from, MAX_MESSAGES)) {
        all.add(line(message));
      }
    }
    return all;
  }

  private static String line(Message message) {
    byte[] body = new byte[message.bodyLength()];
    message.body().get(body);
    return String.format(
        Locale.ROOT,
        "%d\t%d\t%s\t%s\t%s",
        message.queue(),
        message.queueOffset(),
        message.tags().orElse(""),
        String.join(" ", message.keys()),
        Base64.getEncoder().encodeToString(body));
  }

  @Override
  public void close() {
    context.close();
  }
}
