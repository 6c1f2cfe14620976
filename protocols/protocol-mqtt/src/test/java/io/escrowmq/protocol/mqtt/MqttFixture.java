package io.escrowmq.protocol.mqtt;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.broker.MessageBroker;
import io.escrowmq.broker.settings.BrokerSettings;
import io.escrowmq.broker.settings.SecuritySettings;
import io.escrowmq.dev.mqtt.ConnectBuilder;
import io.escrowmq.dev.mqtt.MqttTestClient;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.BrokerServices;
import io.escrowmq.spi.protocol.Delivery;
import io.escrowmq.spi.protocol.DevicePlace;
import io.escrowmq.spi.protocol.DeviceSend;
import io.escrowmq.spi.protocol.DeviceServices;
import io.escrowmq.spi.protocol.ProtocolContext;
import io.escrowmq.spi.protocol.ProtocolServer;
import io.escrowmq.spi.protocol.ProtocolSettings;
import io.escrowmq.spi.protocol.Routes;
import io.escrowmq.spi.protocol.SendRequest;
import io.escrowmq.spi.protocol.SendServices;
import io.escrowmq.spi.protocol.access.CheckedBroker;
import io.escrowmq.spi.protocol.devices.DeviceCluster;
import io.escrowmq.spi.protocol.devices.DeviceDesk;
import io.escrowmq.spi.protocol.devices.DeviceGroups;
import io.escrowmq.spi.protocol.devices.DeviceLog;
import io.escrowmq.spi.protocol.devices.DeviceRows;
import io.escrowmq.spi.protocol.devices.DeviceSessions;
import io.escrowmq.spi.protocol.devices.RetainedMessages;
import io.escrowmq.spi.protocol.messages.PlainMessage;
import io.escrowmq.spi.protocol.security.Caller;
import io.escrowmq.spi.protocol.security.Secret;
import io.escrowmq.spi.protocol.security.User;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Disk;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.ReadLimits;
import io.escrowmq.spi.storage.Registration;
import io.escrowmq.spi.storage.StorageContext;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.StorageSettings;
import io.escrowmq.spi.storage.TableRow;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.spi.storage.WriteBatch;
import io.escrowmq.spi.storage.WriteReceipt;
import io.escrowmq.spi.storage.testkit.InMemoryStorage;
import io.escrowmq.spi.storage.testkit.SparseStorage;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;
import org.jspecify.annotations.Nullable;

/** A real broker with an in-memory store, and an MQTT listener whose clock a test can advance. */
final class MqttFixture implements AutoCloseable {

  final MessageBroker broker;
  final InMemoryStorage storage;
  final SparseStorage sparse;

  /** While set, every write of the MQTT server fails with this exception. */
  volatile @Nullable BrokerException trouble;

  /** The store refuses the next write of messages with this exception. */
  final AtomicReference<@Nullable StorageException> nextRefusal = new AtomicReference<>();

  private final Map<String, String> options =
      new HashMap<>(Map.of("port", "0", "event-loops", "1"));
  private final Optional<DeviceCluster> cluster;
  private final AtomicLong aheadMs = new AtomicLong();
  private final AtomicLong passedMs = new AtomicLong();
  private final AtomicLong wallErrorMs = new AtomicLong();
  private final TimeSource brokerTime;
  private final List<AutoCloseable> open = new CopyOnWriteArrayList<>();
  private volatile Life life;
  private volatile ProtocolServer server;

  MqttFixture(BrokerSettings settings, Map<String, String> more, Optional<DeviceCluster> cluster) {
    TimeSource time =
        new TimeSource() {
          @Override
          public long nowMs() {
            return TimeSource.system().nowMs() + passedMs.get() + wallErrorMs.get();
          }

          @Override
          public long nanos() {
            return TimeSource.system().nanos() + passedMs.get() * 1_000_000;
          }
        };
    this.brokerTime = time;
    this.storage =
        InMemoryStorage.openInline(
            StorageSettings.defaults(Path.of("unused")), new StorageContext(time, Disk.real()));
    this.sparse = new RefusingStorage();
    this.broker = MessageBroker.start(settings, sparse, time);
    this.cluster = cluster;
    options.putAll(more);
    start();
  }

  /** New topics have one queue, so that all their messages have one order. */
  static MqttFixture with(Map<String, String> options) {
    return new MqttFixture(queues(1), options, Optional.empty());
  }

  static MqttFixture plain() {
    return with(Map.of());
  }

  static BrokerSettings queues(int count) {
    BrokerSettings.Topics usual = BrokerSettings.DEFAULT.topics();
    return BrokerSettings.DEFAULT.withTopics(
        new BrokerSettings.Topics(
            true, count, usual.maxReconsumeTimes(), usual.delayLevels(), true));
  }

  /** Starts a server that requires authentication, and has the administrator {@code ann}. */
  static MqttFixture withUsers() {
    return withUsers(queues(1), Map.of());
  }

  static MqttFixture withUsers(BrokerSettings settings, Map<String, String> options) {
    User ann = new User("ann", new Secret("secret-of-ann"), User.Type.SUPER, User.Status.ENABLED);
    return new MqttFixture(
        settings.withSecurity(new SecuritySettings(true, Optional.of(ann))),
        options,
        Optional.empty());
  }

  private void start() {
    life = new Life(broker.devices());
    TimeSource time =
        new TimeSource() {
          @Override
          public long nowMs() {
            return brokerTime.nowMs() + aheadMs.get();
          }

          @Override
          public long nanos() {
            return brokerTime.nanos() + aheadMs.get() * 1_000_000;
          }
        };
    ProtocolContext context =
        new ProtocolContext(
            broker,
            Routes.ofOne(broker),
            time,
            _ -> {},
            new DevicePlace(Optional.of(life), cluster));
    server =
        new MqttProtocolProvider()
            .start(
                new ProtocolSettings("127.0.0.1", "127.0.0.1", options),
                CheckedBroker.context(context));
  }

  /** Advances only the clock of the MQTT server. */
  void later(Duration time) {
    aheadMs.addAndGet(time.toMillis());
  }

  /** Time passes for the protocol, the broker and the store. */
  void elapse(Duration time) {
    passedMs.addAndGet(time.toMillis());
  }

  /** Sets the wall clock of the whole server forward or back. */
  void stepWallClock(Duration step) {
    wallErrorMs.addAndGet(step.toMillis());
  }

  /** Stops the protocol as a server does, and starts it again. */
  void restart() {
    restartAhead(Duration.ZERO);
  }

  /**
   * Restarts the MQTT server with a clock that is ahead by the given time, while no time passes for
   * the store.
   */
  void restartAhead(Duration time) {
    server.drain(Duration.ofSeconds(20));
    server.close();
    later(time);
    start();
  }

  /**
   * Simulates a crash: the running MQTT server can no longer write to the store or get results, and
   * a new one starts.
   */
  void crash() {
    life.end();
    Thread closing = Thread.ofVirtual().start(server::close);
    open.add(closing::join);
    start();
  }

  InetSocketAddress address() {
    return server.endpoints().get("mqtt");
  }

  long figure(String name) {
    return server.statistics().get(name);
  }

  DeviceDesk desk() {
    return broker.operations().deviceAdmin();
  }

  /** Returns a client that has sent its CONNECT. */
  MqttTestClient greet(ConnectBuilder connectBuilder) {
    return closing(MqttTestClient.connect(address(), connectBuilder));
  }

  <T extends AutoCloseable> T closing(T client) {
    open.addFirst(client);
    return client;
  }

  MqttTestClient connect(ConnectBuilder connectBuilder) {
    MqttTestClient mqttTestClient = greet(connectBuilder);
    mqttTestClient.expectAccepted();
    return mqttTestClient;
  }

  /** Returns a connected MQTT 5.0 client. */
  MqttTestClient device() {
    return connect(ConnectBuilder.of(""));
  }

  MqttTestClient subscriber(String filter, int options) {
    MqttTestClient mqttTestClient = device();
    assertThat(mqttTestClient.subscribe(filter, options).code()).isEqualTo(options & 3);
    return mqttTestClient;
  }

  /** Creates a group's offsets at the current end of its topics. */
  void startGroup(String filter) {
    MqttTestClient member = device();
    assertThat(member.subscribe(filter, 1).code()).isEqualTo(1);
    member.disconnect();
  }

  /** The messages in the first queue of a topic. */
  List<Message> stored(String topic) {
    return broker
        .devices()
        .log()
        .read(new QueueId(topic, 0), 0, new ReadLimits(1_000, 1 << 24))
        .messages();
  }

  /** Sends as a client of another protocol does. */
  void send(PlainMessage message) {
    broker.sending().send(message.request("others", "", address(), 0)).toCompletableFuture().join();
  }

  int rows(String table) {
    return storage.tables().scan(table, Bytes.EMPTY, Optional.empty(), 10_000).size();
  }

  static ConditionFactory await() {
    return Awaitility.await()
        .atMost(Duration.ofSeconds(60))
        .pollDelay(Duration.ZERO)
        .pollInterval(Duration.ofMillis(10))
        .dontCatchUncaughtExceptions();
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

  private final class RefusingStorage extends SparseStorage {
    RefusingStorage() {
      super(storage);
    }

    @Override
    public CompletionStage<WriteReceipt> write(WriteBatch batch) {
      boolean appends = batch.mutations().stream().anyMatch(Mutation.Append.class::isInstance);
      StorageException refusal = appends ? nextRefusal.getAndSet(null) : null;
      return refusal == null ? super.write(batch) : CompletableFuture.failedFuture(refusal);
    }
  }

  /** The broker's services for one MQTT server, from its start until its stop or crash. */
  private final class Life implements DeviceServices, DeviceRows {

    private final DeviceServices real;
    private volatile boolean ended;

    Life(DeviceServices real) {
      this.real = real;
    }

    synchronized void end() {
      ended = true;
    }

    private synchronized CompletionStage<Boolean> whileAlive(
        Supplier<CompletionStage<Boolean>> write) {
      BrokerException refusal = trouble;
      if (refusal != null) {
        return CompletableFuture.failedFuture(refusal);
      }
      return ended
          ? new CompletableFuture<>()
          : write
              .get()
              .thenComposeAsync(done ->
                  ended ? new CompletableFuture<>() : CompletableFuture.completedFuture(done));
    }

    @Override
    public CompletionStage<Boolean> publish(Caller caller, DeviceSend send) {
      return whileAlive(() -> real.publish(caller, send));
    }

    @Override
    public WriteBuffer writeBuffer() {
      return whileAlive(real.writeBuffer());
    }

    private WriteBuffer whileAlive(WriteBuffer buffer) {
      return new WriteBuffer() {
        @Override
        public CompletionStage<Boolean> publish(Caller caller, DeviceSend send) {
          return whileAlive(() -> buffer.publish(caller, send));
        }

        @Override
        public CompletionStage<Boolean> publishNow(Caller caller, DeviceSend send) {
          return whileAlive(() -> buffer.publishNow(caller, send));
        }

        @Override
        public WriteBuffer forConnection() {
          return whileAlive(buffer.forConnection());
        }

        @Override
        public void flush() {
          buffer.flush();
        }
      };
    }

    @Override
    public CompletionStage<SendServices.SentOnce> publishOnce(
        Caller caller, SendRequest request, SendServices.SendKey key) {
      throw new UnsupportedOperationException("MQTT has no keys");
    }

    @Override
    public CompletionStage<Boolean> write(List<Mutation> changes) {
      return whileAlive(() -> real.rows().write(changes));
    }

    @Override
    public Optional<TableRow> get(String table, Bytes key) {
      return real.rows().get(table, key);
    }

    @Override
    public List<TableRow> scan(String table, Bytes prefix, Optional<Bytes> after, int limit) {
      return real.rows().scan(table, prefix, after, limit);
    }

    @Override
    public long writtenBefore(Duration age) {
      return real.rows().writtenBefore(age);
    }

    @Override
    public Uptime uptime() {
      return real.rows().uptime();
    }

    @Override
    public BrokerServices forGroupMember(Caller member) {
      return real.forGroupMember(member);
    }

    @Override
    public DeviceGroups groups() {
      return real.groups();
    }

    @Override
    public CompletionStage<Boolean> publishEvent(SendRequest request) {
      return whileAlive(() -> real.publishEvent(request));
    }

    @Override
    public long reachedMs() {
      return real.rows().reachedMs();
    }

    @Override
    public CompletionStage<List<Delivery.Outcome>> giveBack(String group, List<Delivery> back) {
      return real.giveBack(group, back);
    }

    @Override
    public BrokerServices broker() {
      return real.broker();
    }

    @Override
    public DeviceLog log() {
      return real.log();
    }

    @Override
    public boolean isReadable(String topic) {
      return real.isReadable(topic);
    }

    @Override
    public DeviceRows rows() {
      return this;
    }

    @Override
    public RetainedMessages retained() {
      return real.retained();
    }

    @Override
    public Registration show(DeviceSessions sessions) {
      return real.show(sessions);
    }
  }
}
