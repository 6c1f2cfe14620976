package io.escrowmq.server.testing;

import io.escrowmq.node.Surroundings;
import io.escrowmq.server.EscrowServer;
import io.escrowmq.server.NodeLifecycle;
import io.escrowmq.server.Rehearsal;
import io.escrowmq.spi.protocol.BrokerServices;
import io.escrowmq.spi.protocol.TopicConfig;
import io.escrowmq.spi.storage.Disk;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.StorageContext;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import org.springframework.context.ConfigurableApplicationContext;

/**
 * A server whose clock and failures a test controls. Not thread-safe.
 */
record TestedServer(ConfigurableApplicationContext context, World world) implements AutoCloseable {

  /**
   * Shorter than the timeout after which the server considers a client without heartbeats dead.
   */
  private static final Duration STEP = Duration.ofSeconds(20);

  private static final int MOST_MESSAGES = 10_000;

  /**
   * The test doubles that the server runs with.
   */
  private record World(
      MovableTimeSource time, WatchedBroker door, AtomicReference<MovableTimer> timer) {

    static World create() {
      MovableTimeSource time = new MovableTimeSource();
      return new World(
          time,
          new WatchedBroker(new TimeLine(time), new PlannedFailures(), new SignsOfLife()),
          new AtomicReference<>());
    }

    Surroundings surroundings() {
      return new Surroundings(
          new StorageContext(time, Disk.real()),
          () -> {
            MovableTimer made = new MovableTimer(time);
            timer.set(made);
            return made;
          },
          door::around);
    }
  }

  static TestedServer start(List<String> arguments) {
    World world = World.create();
    return new TestedServer(
        EscrowServer.run(world.surroundings(), arguments.toArray(String[]::new)), world);
  }

  /**
   * Starts an ordinary server, which the test does not control.
   */
  static TestedServer startOrdinary(List<String> arguments) {
    return new TestedServer(
        EscrowServer.run(Surroundings.ofMachine(), arguments.toArray(String[]::new)),
        World.create());
  }

  void rehearse() throws IOException {
    Rehearsal.on(context.getBean(NodeLifecycle.class).require());
  }

  /**
   * Advances the clock in steps. Connected clients stay connected, because their heartbeats are replayed after each step.
   */
  void advance(long ms) {
    Duration left = Duration.ofMillis(ms);
    while (left.isPositive()) {
      Duration step = left.compareTo(STEP) < 0 ? left : STEP;
      world.time().advance(step);
      world.door().clients().repeat();
      @Nullable MovableTimer timer = world.timer().get();
      if (timer != null) {
        timer.look();
      }
      left = left.minus(step);
    }
    world.door().timeLine().add(Duration.ofMillis(ms) + " passed at once");
  }

  void fail(String request, int times) {
    world.door().failures().plan(request, times);
  }

  List<String> events() {
    return world.door().timeLine().lines();
  }

  List<String> messages(String topic) {
    BrokerServices door = context.getBean(NodeLifecycle.class).require().door();
    List<String> all = new ArrayList<>();
    int queues = door.topics().configured(topic).map(TopicConfig::readQueues).orElse(0);
    for (int queue = 0; queue < queues; queue++) {
      QueueId id = new QueueId(topic, queue);
      long from = door.offsets().bounds(id).min();
      for (Message message : door.offsets().look(id, from, MOST_MESSAGES)) {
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
