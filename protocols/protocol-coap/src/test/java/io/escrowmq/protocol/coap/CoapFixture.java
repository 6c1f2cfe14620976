package io.escrowmq.protocol.coap;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escrowmq.broker.MessageBroker;
import io.escrowmq.broker.settings.BrokerSettings;
import io.escrowmq.broker.settings.SecuritySettings;
import io.escrowmq.spi.protocol.DevicePlace;
import io.escrowmq.spi.protocol.ProtocolContext;
import io.escrowmq.spi.protocol.ProtocolServer;
import io.escrowmq.spi.protocol.ProtocolSettings;
import io.escrowmq.spi.protocol.Routes;
import io.escrowmq.spi.protocol.access.CheckedBroker;
import io.escrowmq.spi.protocol.devices.DeviceLog;
import io.escrowmq.spi.protocol.security.Secret;
import io.escrowmq.spi.protocol.security.User;
import io.escrowmq.spi.protocol.testkit.Login;
import io.escrowmq.spi.storage.Disk;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.ReadLimits;
import io.escrowmq.spi.storage.StorageContext;
import io.escrowmq.spi.storage.StorageSettings;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.spi.storage.testkit.InMemoryStorage;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;

/** A real broker with an in-memory store, and a CoAP listener. */
final class CoapFixture implements AutoCloseable {

  static final Login ANN = new Login("ann", "secret-of-ann");

  final MessageBroker broker;
  final ProtocolServer server;
  private final InMemoryStorage storage;
  private final List<AutoCloseable> open = new CopyOnWriteArrayList<>();

  private final AtomicLong passedNanos = new AtomicLong();

  CoapFixture(boolean users) {
    this(users, Map.of("port", "0"));
  }

  CoapFixture(boolean users, Map<String, String> options) {
    TimeSource time =
        new TimeSource() {
          @Override
          public long nowMs() {
            return TimeSource.system().nowMs();
          }

          @Override
          public long nanos() {
            return TimeSource.system().nanos() + passedNanos.get();
          }
        };
    User ann = new User(ANN.user(), new Secret(ANN.secret()), User.Type.SUPER, User.Status.ENABLED);
    BrokerSettings settings =
        users
            ? BrokerSettings.DEFAULT.withSecurity(new SecuritySettings(true, Optional.of(ann)))
            : BrokerSettings.DEFAULT;
    storage =
        InMemoryStorage.openInline(
            StorageSettings.defaults(Path.of("unused")), new StorageContext(time, Disk.real()));
    broker = MessageBroker.start(settings, storage, time);
    ProtocolContext context =
        new ProtocolContext(
            broker, Routes.ofOne(broker), time, _ -> {}, DevicePlace.alone(broker.devices()));
    server =
        new CoapProtocolProvider()
            .start(
                new ProtocolSettings("127.0.0.1", "127.0.0.1", options),
                CheckedBroker.context(context));
  }

  void elapse(Duration time) {
    passedNanos.addAndGet(time.toNanos());
  }

  InetSocketAddress address() {
    return server.endpoints().get("coap");
  }

  <T extends AutoCloseable> T closing(T client) {
    open.addFirst(client);
    return client;
  }

  Sensor sensor() throws IOException {
    return closing(new Sensor(address(), Optional.empty()));
  }

  /** All messages of a topic. */
  List<Message> stored(String topic) {
    DeviceLog log = broker.devices().log();
    return IntStream.range(0, log.queues(topic))
        .boxed()
        .flatMap(queue ->
            log
                .read(new QueueId(topic, queue), 0, new ReadLimits(1_000, 1 << 24))
                .messages()
                .stream())
        .toList();
  }

  List<String> texts(String topic) {
    return stored(topic).stream().map(it -> UTF_8.decode(it.body()).toString()).toList();
  }

  void awaitFigure(String name, long value) {
    Awaitility.await()
        .atMost(Duration.ofSeconds(60))
        .dontCatchUncaughtExceptions()
        .until(() -> server.statistics().get(name) == value);
  }

  @Override
  public void close() throws Exception {
    for (AutoCloseable client : open) {
      client.close();
    }
    server.close();
    broker.close();
    storage.close();
  }
}
