package io.escrowmq.database.store.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.spi.storage.FailureDomain;
import io.escrowmq.spi.storage.ServerRegister;
import io.escrowmq.spi.storage.ServerRegister.ServerState;
import io.escrowmq.spi.storage.ShardLeases;
import io.escrowmq.spi.storage.ShardLeases.ShardLease;
import io.escrowmq.spi.storage.ShardLeases.ShardState;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.Tables;
import io.escrowmq.spi.storage.TimeSource;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Shard 0 is at home and shard 1 in a second database. The test runs each check itself. */
final class ComposedSharedStoreTest implements DatabaseDirectory, TimeSource {

  private static final Duration LEASE = Duration.ofSeconds(10);
  private static final ServerState SELF = new ServerState("a", "a:9876", "", true);

  private final StorageException down = StorageException.retriable("refused", "Start it.");
  private final FakeDatabase home = new FakeDatabase(0);
  private final FakeDatabase second = new FakeDatabase(1);
  private final Map<String, Runnable> threads = new HashMap<>();
  private List<String> names = List.of("home", "second");
  private long nanos;

  private static final class FakeDatabase implements DatabaseStore, ShardLeases, ServerRegister {
    final List<ShardState> leases = new ArrayList<>();
    final List<ServerState> servers = new ArrayList<>();
    Runnable onVerify = () -> {};
    Runnable onAnnounce = () -> {};
    boolean closed;

    FakeDatabase(int shard) {
      leases.add(new ShardState(shard, "b", 7, "b:1", true));
    }

    void fail(StorageException failure) {
      onVerify =
          () -> {
            throw failure;
          };
    }

    @Override
    public void verify() {
      onVerify.run();
    }

    @Override
    public ShardLeases leases() {
      return this;
    }

    @Override
    public ServerRegister register() {
      return this;
    }

    @Override
    public List<ShardState> shards() {
      return leases;
    }

    @Override
    public Optional<ShardLease> acquire(int shard, String server, Duration timeToLive) {
      leases.set(0, new ShardState(shard, server, 8, "", true));
      return Optional.of(new ShardLease(shard, server, 8));
    }

    @Override
    public boolean renew(ShardLease lease, String address, Duration timeToLive) {
      return true;
    }

    @Override
    public void release(ShardLease lease) {}

    @Override
    public List<ServerState> servers() {
      return servers;
    }

    @Override
    public void announce(ServerState self, Duration timeToLive) {
      onAnnounce.run();
      servers.add(self);
    }

    @Override
    public void leave(String server) {}

    @Override
    public Storage open(ShardLease lease) {
      throw new UnsupportedOperationException();
    }

    @Override
    public Tables tables(int shard) {
      throw new UnsupportedOperationException();
    }

    @Override
    public void close() {
      closed = true;
    }
  }

  @Override
  public List<String> databases() {
    return names;
  }

  @Override
  public List<String> databaseOfEachShard() {
    return names;
  }

  @Override
  public DatabaseStore connect(String name) {
    FakeDatabase database = name.equals("home") ? home : second;
    database.verify();
    return database;
  }

  @Override
  public long nowMs() {
    return nanos / 1_000_000;
  }

  @Override
  public long nanos() {
    return nanos;
  }

  /** Reports an interrupt, so that a probe returns after one check. */
  @Override
  public boolean sleep(Duration duration) {
    return false;
  }

  private ComposedSharedStore start() {
    return ComposedSharedStore.start(
        this,
        this,
        (name, task) -> {
          threads.put(name, task);
          task.run();
        },
        Duration.ZERO);
  }

  private void check(String database) {
    threads.get("database-probe-" + database).run();
  }

  @Test
  void aLeaseIsInTheDatabaseOfItsShardAndAServerInAll() {
    ComposedSharedStore store = start();
    assertThat(store.acquire(1, "a", LEASE)).isPresent();
    store.announce(SELF, LEASE);

    assertThat(store.shards()).extracting(ShardState::server).containsExactly("b", "a");
    assertThat(List.of(home.servers, second.servers)).containsOnly(List.of(SELF));
    assertThat(store.servers()).containsExactly(SELF);
  }

  @Test
  void aStoreStartsWithoutItsHomeDatabaseAndConnectsLater() {
    home.fail(down);
    ComposedSharedStore store = start();

    assertThat(store.shards()).containsExactly(FailureDomain.unknown(0), second.leases.getFirst());
    assertThatThrownBy(() -> store.tables(0).names())
        .hasMessage("the database home is unavailable: refused");
    home.onVerify = () -> {};
    check("home");
    assertThat(store.shards()).allMatch(ShardState::isServed);
  }

  @Test
  void aStoreDoesNotStartWithoutAnyDatabase() {
    home.fail(down);
    second.fail(down);
    assertThatThrownBy(this::start).isSameAs(down);
  }

  @Test
  void nothingIsWrittenToARefusedDatabase() {
    ComposedSharedStore store = start();
    second.fail(StorageException.refused("another cluster", "Correct the URL."));
    check("second");

    store.announce(SELF, LEASE);
    assertThat(second.servers).isEmpty();
    assertThatThrownBy(() -> store.acquire(1, "a", LEASE)).hasMessageContaining("another cluster");
    assertThat(store.acquire(0, "a", LEASE)).isPresent();
  }

  @Test
  void aDatabaseHangsOnlyIfAnotherOneAnswersMeanwhile() {
    FailureDomain domain = start().failureDomains().getLast();
    List<Boolean> failed = new ArrayList<>();
    second.onVerify =
        () -> {
          nanos += DatabaseProbe.HANG_TIMEOUT.toNanos();
          failed.add(domain.failure().isPresent());
          check("home");
          failed.add(domain.failure().isPresent());
        };
    check("second");

    assertThat(failed).containsExactly(false, true);
    assertThat(domain.failure()).isEmpty();
  }

  @Test
  void aDatabaseThatRefusesWritesHasFailedUntilOneSucceeds() {
    ComposedSharedStore store = start();
    second.onAnnounce =
        () -> {
          throw down;
        };
    store.announce(SELF, LEASE);
    check("second");
    assertThat(store.failureDomains().getLast().failure()).contains(down);

    second.onAnnounce = () -> {};
    store.announce(SELF, LEASE);
    assertThat(store.failureDomains().getLast().failure()).isEmpty();
  }

  @Test
  void aShardWhoseLeaseARestoreHasLostIsStillListed() {
    second.leases.clear();
    assertThat(start().shards()).endsWith(FailureDomain.unknown(1));
  }

  @Test
  void theStoreFollowsAddedAndDeletedDatabases() {
    names = List.of("home");
    ComposedSharedStore store = start();
    assertThat(store.failureDomains()).isEmpty();

    names = List.of("home", "second");
    assertThat(store.failureDomains()).extracting(FailureDomain::name).isEqualTo(names);
    names = List.of("home");
    assertThat(store.shards()).hasSize(1);
    assertThat(second.closed).isTrue();
  }

  @Test
  void anOnlyDatabaseIsAskedAlsoAfterAFailedCheck() {
    names = List.of("home");
    ComposedSharedStore store = start();
    home.fail(down);
    check("home");
    home.onVerify = () -> {};
    assertThat(store.acquire(0, "a", LEASE)).isPresent();
  }

  @Test
  void shardZeroIsNotServedWithAMapThatWasReadBeforeItsLease() {
    ComposedSharedStore store = start();
    home.fail(down);
    assertThatThrownBy(() -> store.acquire(0, "a", LEASE)).isSameAs(down);
  }
}
