package io.escrowmq.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.broker.settings.BrokerSettings;
import io.escrowmq.node.catalog.ServerCatalog;
import io.escrowmq.node.isolation.ThrottledSharedStore;
import io.escrowmq.spi.storage.Disk;
import io.escrowmq.spi.storage.Maintenance;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.StorageContext;
import io.escrowmq.spi.storage.StorageHealth;
import io.escrowmq.spi.storage.testkit.ForwardingStorage;
import io.escrowmq.spi.storage.testkit.ManualTimeSource;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A shard's node stops serving before another server can own the shard. */
final class ShardFencingTest {

  private static final Duration LEASE = Duration.ofSeconds(1);
  private static final Duration AWAIT_TIMEOUT = Duration.ofMinutes(2);

  private final ManualTimeSource time = new ManualTimeSource();
  private final List<EscrowNode> nodes = new CopyOnWriteArrayList<>();
  private volatile Consumer<OwnedShard> whileOpening = _ -> {};
  private MemorySharedStore store;
  private ShardLeaseManager manager;

  @BeforeEach
  void create(@TempDir Path directory) {
    store = new MemorySharedStore(directory, 1, time);
    ClusterSettings settings =
        new ClusterSettings(1, "a", LEASE, (_, _) -> NodeSettings.defaults(directory), Map.of());
    ServerCatalog catalog =
        new ServerCatalog(
            store,
            time,
            tables -> ClusterAuthority.load(tables, BrokerSettings.DEFAULT, time),
            () -> true);
    ShardNodeOpener opener =
        new ShardNodeOpener(
            settings,
            NodeEnvironment.of(new StorageContext(time, Disk.real())),
            BackgroundWork.THREADS,
            new ThrottledSharedStore(store, time, (_, _) -> () -> {}, Runnable::run),
            new ClusterRoutes(
                settings, store, time, _ -> null, () -> manager.view(), catalog.reader()),
            catalog,
            List.of(),
            new SharedSettingsCheck("a", _ -> false));
    manager =
        new ShardLeaseManager(
            settings,
            store,
            time,
            BackgroundWork.THREADS,
            shard -> {
              EscrowNode node = opener.open(shard);
              nodes.add(node);
              whileOpening.accept(shard);
              return node;
            });
  }

  @AfterEach
  void stop() {
    store.away(false);
    manager.stop(Duration.ofSeconds(1));
  }

  /** The first response grants the lease, and the second renews it. */
  @ParameterizedTest
  @ValueSource(ints = {1, 2})
  void aLeaseCountsFromItsRequestAndEndsEarly(int slowResponse) {
    AtomicInteger responses = new AtomicInteger();
    store.onLease(() -> {
      if (responses.incrementAndGet() == slowResponse) {
        time.advanceMs(700);
        store.away(true);
      }
    });
    manager.start("a:9876");
    assertThat(manager.owned(0).isLeaseValid(time.nanos())).isTrue();

    time.advanceMs(200);

    assertRefusesSends();
  }

  @Test
  void aLostLeaseEndsTheServiceBeforeTheNodeHasStopped() {
    manager.start("a:9876");
    store.away(true);

    manager.owned(0).markLost();

    assertRefusesSends();
  }

  @Test
  void aNodeWhoseLeaseWasLostDuringItsStartIsStopped() {
    whileOpening =
        shard -> {
          shard.markLost();
          store.away(true);
        };

    manager.start("a:9876");

    assertThat(nodes.getFirst().health().reason()).contains("shutting down");
  }

  @Test
  void aNodeIsReplacedAfterItsStoreHasLostCommits() {
    AtomicBoolean rewound = new AtomicBoolean();
    store.onOpen(storage -> nodes.isEmpty() ? new RewindableStorage(storage, rewound) : storage);
    manager.start("a:9876");

    rewound.set(true);

    Awaitility.await().atMost(AWAIT_TIMEOUT).until(() -> nodes.size() == 2);
    assertThat(nodes.getFirst().health().reason()).contains("shutting down");
  }

  @Test
  void aRefusedRenewalEndsTheLeaseAtOnce() {
    List<OwnedShard> opened = new CopyOnWriteArrayList<>();
    whileOpening =
        shard -> {
          opened.add(shard);
          store.place("another server");
          store.lose(0);
        };

    manager.start("a:9876");

    assertThat(opened.getFirst().isLeaseValid(time.nanos())).isFalse();
  }

  private void assertRefusesSends() {
    assertThat(SampleSend.send(nodes.getFirst().broker()))
        .failsWithin(AWAIT_TIMEOUT)
        .withThrowableThat()
        .withMessageContaining("lease");
  }

  private static final class RewindableStorage extends ForwardingStorage {
    private final AtomicBoolean rewound;

    RewindableStorage(Storage storage, AtomicBoolean rewound) {
      super(storage);
      this.rewound = rewound;
    }

    @Override
    public Maintenance maintenance() {
      Maintenance real = super.maintenance();
      return (Maintenance)
          Proxy.newProxyInstance(
              getClass().getClassLoader(),
              new Class<?>[] {Maintenance.class},
              (_, method, arguments) ->
                  method.getName().equals("health") && rewound.get()
                      ? new StorageHealth(
                          StorageHealth.State.DOWN, "commits were lost", "Wait.", true)
                      : method.invoke(real, arguments));
    }
  }
}
