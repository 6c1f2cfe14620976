package io.escrowmq.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.broker.StoredAddresses;
import io.escrowmq.spi.protocol.BrokerIdentity;
import io.escrowmq.spi.protocol.ProtocolContext;
import io.escrowmq.spi.protocol.ProtocolProvider;
import io.escrowmq.spi.protocol.ProtocolServer;
import io.escrowmq.spi.protocol.ProtocolSettings;
import io.escrowmq.spi.protocol.Routes;
import io.escrowmq.spi.protocol.TopicConfig;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.StorageContext;
import io.escrowmq.spi.storage.testkit.InMemoryStorageProvider;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class ProtocolAddressTest {

  private static final InetSocketAddress CLASSIC = at(10911);
  private static final InetSocketAddress LIGHT = at(8081);
  private static final ProtocolProvider FIRST = new Listener("classic", CLASSIC, true);
  private static final ProtocolProvider SECOND = new Listener("light", LIGHT, false);

  @TempDir private Path directory;

  @Test
  void eachProtocolTellsItsOwnAddressInAnyOrder() {
    for (List<ProtocolProvider> protocols :
        List.of(List.of(FIRST, SECOND), List.of(SECOND, FIRST))) {
      try (EscrowNode node = start(NodeSettings.defaults(directory), protocols)) {
        BrokerIdentity broker = node.broker().identity();
        assertThat(broker.address()).isEqualTo(CLASSIC);
        assertThat(broker.address("classic")).contains(CLASSIC);
        assertThat(broker.address("light")).contains(LIGHT);
        assertThat(broker.address("other")).isEmpty();
      }
    }
  }

  @Test
  void anAddedProtocolDoesNotRedirectRocketMqClients() {
    ProtocolProvider remoting = new Listener("remoting", CLASSIC, true);
    ProtocolProvider added = new Listener("added", LIGHT, true);
    for (NodeSettings settings : List.of(NodeSettings.defaults(directory), withSecondName())) {
      for (List<ProtocolProvider> protocols :
          List.of(List.of(remoting, added), List.of(added, remoting))) {
        try (EscrowNode node = start(settings, protocols)) {
          assertThat(node.broker().identity().address()).isEqualTo(CLASSIC);
          assertThat(node.broker().identity().address("added")).contains(LIGHT);
        }
      }
    }
  }

  @Test
  void theOwnNameOfABrokerWithSeveralTellsAllOfThem() {
    try (EscrowNode node = start(withSecondName(), List.of(FIRST, SECOND))) {
      assertThat(node.broker().identity().addresses())
          .containsOnly(Map.entry("classic", CLASSIC), Map.entry("light", LIGHT));
    }
  }

  @Test
  void otherServersReadThemInTheSharedStore() {
    Storage storage =
        new InMemoryStorageProvider()
            .open(NodeSettings.defaults(directory).storage(), StorageContext.system());
    NodeBootstrap parts =
        new NodeBootstrap(NodeSettings.defaults(directory), StorageContext.system());
    try (EscrowNode node =
        parts.start(
            () -> storage, List.of(FIRST, SECOND), Optional.of(new NoRoutes()), _ -> true)) {
      assertThat(node.broker().identity().address()).isEqualTo(CLASSIC);
      assertThat(StoredAddresses.read(storage.tables(), CLASSIC))
          .containsOnly(Map.entry("classic", CLASSIC), Map.entry("light", LIGHT));
      assertThat(StoredAddresses.read(storage.tables(), at(10912)))
          .as("left by a server that had the shard at another address")
          .isEmpty();
    }
  }

  @Test
  void aFailedStartClosesTheListenersOfAdditionalNames() {
    Silent server = new Silent(Map.of());
    NodeSettings settings = withSecondName().withProtocol("broken@second", Map.of());
    List<ProtocolProvider> protocols =
        List.of(
            new Scripted("classic", () -> server),
            new Scripted(
                "broken",
                () -> {
                  throw new IllegalArgumentException("invalid port");
                }));

    assertThatThrownBy(() -> start(settings, protocols)).hasMessageContaining("invalid port");
    assertThat(server.closed()).isTrue();
  }

  private NodeSettings withSecondName() {
    NodeSettings defaults = NodeSettings.defaults(directory);
    return new NodeSettings(
        defaults.bindAddress(),
        defaults.advertisedAddress(),
        defaults.storageType(),
        defaults.storage(),
        defaults.broker(),
        List.of("second"),
        Map.of("classic@second", Map.of()),
        defaults.shutdownGrace(),
        defaults.site(),
        defaults.archive());
  }

  private static EscrowNode start(NodeSettings settings, List<ProtocolProvider> protocols) {
    return new NodeBootstrap(settings.withStorageType(TestEngine.ID), StorageContext.system())
        .start(List.of(new TestEngine(storage -> storage)), protocols);
  }

  private static InetSocketAddress at(int port) {
    return new InetSocketAddress(InetAddress.getLoopbackAddress(), port);
  }

  /** A protocol that says it listens, and does not. */
  private record Listener(String id, InetSocketAddress address, boolean namesBrokersByAddress)
      implements ProtocolProvider {

    @Override
    public ProtocolServer start(ProtocolSettings settings, ProtocolContext context) {
      context.advertise().accept(address);
      return new Silent(Map.of(id, address));
    }
  }

  private record Scripted(String id, Supplier<ProtocolServer> starter) implements ProtocolProvider {

    @Override
    public ProtocolServer start(ProtocolSettings settings, ProtocolContext context) {
      return starter.get();
    }
  }

  private record Silent(Map<String, InetSocketAddress> endpoints, AtomicBoolean closed)
      implements ProtocolServer {

    Silent(Map<String, InetSocketAddress> endpoints) {
      this(endpoints, new AtomicBoolean());
    }

    @Override
    public Map<String, Long> statistics() {
      return Map.of();
    }

    @Override
    public void drain(Duration atMost) {}

    @Override
    public void close() {
      closed.set(true);
    }
  }

  private static final class NoRoutes implements Routes {

    @Override
    public List<Route> of(String topic) {
      return List.of();
    }

    @Override
    public List<BrokerIdentity> brokers() {
      return List.of();
    }

    @Override
    public List<TopicConfig> topics() {
      return List.of();
    }

    @Override
    public int sending(String brokerName, boolean allowed) {
      return 0;
    }
  }
}
