package io.escrowmq.protocol.grpc;

import io.escrowmq.broker.MessageBroker;
import io.escrowmq.broker.settings.BrokerSettings;
import io.escrowmq.spi.protocol.BrokerIdentity;
import io.escrowmq.spi.protocol.BrokerServices;
import io.escrowmq.spi.protocol.PopRequest;
import io.escrowmq.spi.protocol.ProtocolContext;
import io.escrowmq.spi.protocol.ProtocolServer;
import io.escrowmq.spi.protocol.ProtocolSettings;
import io.escrowmq.spi.protocol.Routes;
import io.escrowmq.spi.protocol.TopicConfig;
import io.escrowmq.spi.protocol.access.CheckedBroker;
import io.escrowmq.spi.storage.Disk;
import io.escrowmq.spi.storage.StorageContext;
import io.escrowmq.spi.storage.StorageSettings;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.spi.storage.testkit.InMemoryStorage;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;

/** A real broker with an in-memory store, and a gRPC listener. */
final class GrpcFixture implements AutoCloseable {

  private static final Map<String, String> OPTIONS = Map.of("port", "0", "event-loops", "1");

  final MessageBroker broker;
  final ProtocolServer server;
  private final InMemoryStorage storage;

  GrpcFixture(BrokerSettings settings, Map<String, String> options) {
    this(settings, options, Routes::ofOne);
  }

  GrpcFixture(
      BrokerSettings settings,
      Map<String, String> options,
      Function<BrokerServices, Routes> routes) {
    TimeSource time = TimeSource.system();
    storage =
        InMemoryStorage.openInline(
            StorageSettings.defaults(Path.of("unused")), new StorageContext(time, Disk.real()));
    broker = MessageBroker.start(settings, storage, time);
    Map<String, String> all = new HashMap<>(OPTIONS);
    all.putAll(options);
    GrpcProtocolProvider provider = new GrpcProtocolProvider();
    server =
        provider.start(
            new ProtocolSettings("127.0.0.1", "127.0.0.1", all),
            CheckedBroker.context(
                new ProtocolContext(
                    broker,
                    routes.apply(broker),
                    time,
                    address -> broker.advertise(provider.id(), address))));
  }

  static GrpcFixture withDefaults() {
    return new GrpcFixture(BrokerSettings.DEFAULT, Map.of());
  }

  /** Starts a second listener that is only a name server: it has routes, but no broker. */
  ProtocolServer nameServer() {
    return nameServer(Map.of());
  }

  ProtocolServer nameServer(Map<String, String> options) {
    return nameServer(options, Routes.ofOne(broker));
  }

  ProtocolServer nameServer(Map<String, String> options, Routes routes) {
    Map<String, String> all = new HashMap<>(OPTIONS);
    all.putAll(options);
    AtomicReference<BrokerIdentity> identity = new AtomicReference<>(broker.identity());
    BrokerServices door =
        (BrokerServices)
            Proxy.newProxyInstance(
                BrokerServices.class.getClassLoader(),
                new Class<?>[] {BrokerServices.class},
                (_, method, arguments) ->
                    switch (method.getName()) {
                      case "isNameServer" -> true;
                      case "identity" -> identity.get();
                      case "groups", "sending", "consuming", "offsets" ->
                          throw new AssertionError("there is no broker here: " + method);
                      default -> method.invoke(broker, arguments);
                    });
    return new GrpcProtocolProvider()
        .start(
            new ProtocolSettings("127.0.0.1", "127.0.0.1", all),
            new ProtocolContext(
                door,
                routes,
                TimeSource.system(),
                address -> identity.updateAndGet(it -> it.with(GrpcProtocolProvider.ID, address))));
  }

  /**
   * Starts a second listener for the same broker. The listener adds the wait time of each POP
   * request to the list, and passes the request to the broker without any wait.
   */
  ProtocolServer listenerRecordingWaits(List<Long> waitsMs) {
    BrokerServices services =
        (BrokerServices) recordingWaits(BrokerServices.class, broker, waitsMs);
    return new GrpcProtocolProvider()
        .start(
            new ProtocolSettings("127.0.0.1", "127.0.0.1", OPTIONS),
            new ProtocolContext(services, Routes.ofOne(broker), TimeSource.system(), _ -> {}));
  }

  private static Object recordingWaits(Class<?> type, Object target, List<Long> waitsMs) {
    return Proxy.newProxyInstance(
        type.getClassLoader(),
        new Class<?>[] {type},
        (_, method, arguments) ->
            switch (method.getName()) {
              case "consuming", "popping" ->
                  recordingWaits(method.getReturnType(), method.invoke(target), waitsMs);
              case "pop" -> {
                PopRequest request = (PopRequest) arguments[0];
                waitsMs.add(request.waitMs());
                yield method.invoke(target, withoutWait(request));
              }
              default -> method.invoke(target, arguments);
            });
  }

  private static PopRequest withoutWait(PopRequest it) {
    return new PopRequest(
        it.connection(),
        it.consumerGroup(),
        it.topic(),
        it.queue(),
        it.stride(),
        it.maxMessages(),
        it.invisibleMs(),
        0,
        it.subscription(),
        it.ordered(),
        it.attemptId(),
        it.batching());
  }

  GrpcFixture topic(String name, int queues) {
    broker.topics().createOrUpdate(TopicConfig.of(name, queues));
    return this;
  }

  int port() {
    return server.endpoints().get("grpc").getPort();
  }

  /** A client that does not encrypt. */
  WireClient client(String id) {
    return new WireClient(port(), id, Map.of());
  }

  @Override
  public void close() {
    server.close();
    broker.close();
    storage.close();
  }
}
