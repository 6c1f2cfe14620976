package io.escrowmq.broker;

import static io.escrowmq.broker.BrokerFixture.codeOf;
import static io.escrowmq.broker.catalog.CatalogKind.GROUP;
import static io.escrowmq.broker.catalog.CatalogKind.TOPIC;
import static io.escrowmq.broker.catalog.CatalogKind.USER;
import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.broker.admin.BrokerAdmin;
import io.escrowmq.broker.catalog.CatalogDraft;
import io.escrowmq.broker.catalog.CatalogReader;
import io.escrowmq.broker.recovery.RecoveryEvent;
import io.escrowmq.broker.runtime.TableScan;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.protocol.GroupConfig;
import io.escrowmq.spi.protocol.TopicConfig;
import io.escrowmq.spi.protocol.security.Secret;
import io.escrowmq.spi.protocol.security.User;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.Tables;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Shards 0 and 1 are at home, and shards 2 and 3 in a second database. */
final class RestoredDatabaseTest {
  private static final Set<Integer> HOME = Set.of(0, 1);
  private static final Set<Integer> SECOND = Set.of(2, 3);
  private static final Duration LONGER_THAN_ANY_POLL = Duration.ofSeconds(25);
  private static final QueueId QUEUE = new QueueId("payments", 0);

  @AutoClose private final CatalogCluster cluster = new CatalogCluster(4);

  @BeforeEach
  void addDatabase() {
    SECOND.forEach(it -> cluster.databases.put(it, "second"));
    User ann = new User("ann", new Secret("ann-secret"), User.Type.NORMAL, User.Status.ENABLED);
    change(it -> it.put(USER, "ann", ann));
    change(it -> it.put(TOPIC, QUEUE.topic(), TopicConfig.of(QUEUE.topic(), 1), Set.of(0, 1)));
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 2})
  void aRewindGuardsOnlyTheShardsOfItsDatabase(int shard) {
    cluster.restore(shard, cluster.withDeclaredRewind(cluster.backUp(shard)));
    cluster.pass(LONGER_THAN_ANY_POLL);

    assertThat(cluster.guardedShards()).containsExactly(shard, shard + 1);
    assertThat(BrokerAdmin.of(cluster.broker(1)).recovery().list())
        .extracting(RecoveryEvent::subject)
        .containsExactly(shard == 0 ? "" : "second");
  }

  @Test
  void aRewindGuardsItsDatabaseWhileHomeIsDown() {
    cluster.unreadable.addAll(HOME);
    cluster.restore(2, cluster.withDeclaredRewind(cluster.backUp(2)));
    cluster.pass(LONGER_THAN_ANY_POLL);

    assertThat(cluster.guardedShards()).containsExactly(2, 3);
  }

  @Test
  void aShardAtHomeKeepsARevocationAndAResizeBeforeShardZeroIsServed() {
    Storage first = cluster.backUp(0);
    Storage other = cluster.backUp(1);
    revokeAndResize();
    cluster.unreadable.addAll(SECOND);
    cluster.restore(0, cluster.withDeclaredRewind(first));
    cluster.stop(0);
    cluster.unreadable.clear();

    cluster.restore(1, other);

    assertCurrent(1);
  }

  @Test
  void aShardThatIsAddedBeforeHomeIsRepairedHasTheRevocationAndTheResize() {
    Storage first = cluster.backUp(0);
    Storage other = cluster.backUp(1);
    revokeAndResize();
    cluster.unreadable.addAll(Set.of(1, 2, 3));
    cluster.restore(0, first);
    cluster.stop(0);
    cluster.restore(1, other);
    cluster.stop(1);
    cluster.unreadable.clear();
    cluster.databases.put(4, "second");

    MessageBroker added = cluster.addShard();

    assertThat(added.authority().principal("ann")).isEmpty();
    assertThat(added.topics().layout(QUEUE.topic()).orElseThrow().queues()).startsWith(1, 1, 1, 1);
  }

  @Test
  void aRevocationReturnsToShardsThatHaveAppliedLaterVersionsOfARestoredHome() {
    Storage first = cluster.backUp(0);
    Storage other = cluster.backUp(1);
    revokeAndResize();
    cluster.unreadable.addAll(Set.of(1, 2, 3));
    SECOND.forEach(cluster::stop);
    cluster.restore(0, first);
    cluster.restore(1, other);
    cluster.unreadable.remove(1);
    cluster.catalog().change(it -> it.put(GROUP, "later", GroupConfig.of("later", 3)));
    cluster.settle();

    cluster.unreadable.clear();
    SECOND.forEach(cluster::start);
    cluster.settle();

    IntStream.range(0, 4).forEach(this::assertCurrent);
  }

  @Test
  void anOwnerThatDoesNotKnowTheAddedShardsYetKeepsTheCatalog() {
    long version = cluster.catalog().image().version();
    cluster.staleCount = OptionalInt.of(2);

    restart(0);

    assertThat(cluster.catalog().image().version()).isEqualTo(version);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aRestoredDatabaseServesOnlyAfterItHasReadAnotherOne(boolean home) {
    Set<Integer> restored = home ? HOME : SECOND;
    Set<Integer> intact = home ? SECOND : HOME;
    int first = home ? 0 : 2;
    Map<Integer, Storage> backups =
        Map.of(first, cluster.backUp(first), first + 1, cluster.backUp(first + 1));
    revokeAndResize();
    cluster.unreadable.addAll(intact);
    List.of(first, first + 1)
        .forEach(it -> cluster.restore(it, cluster.withDeclaredRewind(backups.get(it))));
    cluster.settle();
    restored.forEach(it -> assertThat(codeOf(() -> send(it))).isEqualTo(ErrorCode.NOT_SERVING));

    cluster.unreadable.clear();
    cluster.settle();
    IntStream.range(0, 4).forEach(this::assertCurrent);

    // The rewind stays recorded for a day, but is compared only once.
    cluster.unreadable.addAll(intact);
    restart(first);
    assertCurrent(first);
  }

  @Test
  void aServerDoesNotFollowARestoredHomeBackwards() {
    Storage backup = cluster.backUp(0);
    revokeAndResize();
    Tables[] sourceAndCopy = {cluster.storage(0).tables(), cluster.storage(2).tables()};
    CatalogReader running =
        new CatalogReader(() -> sourceAndCopy[0], () -> List.of(sourceAndCopy[1]));
    long version = running.refresh().version();
    sourceAndCopy[0] = backup.tables();

    CatalogReader starting = new CatalogReader(backup::tables, () -> List.of(sourceAndCopy[1]));
    assertThat(starting.refresh().version()).isEqualTo(version);
    assertThat(running.refresh().version()).isEqualTo(version);
    sourceAndCopy[1] = unreadable();
    assertThat(running.refresh().version()).isEqualTo(version);

    // After a restore of all databases, the older version is the only one.
    sourceAndCopy[1] = backup.tables();
    assertThat(running.refresh().version()).isLessThan(version);
  }

  @Test
  void aStoppedGroupStartsInAddedQueuesAfterATakeoverDuringAnOutage() {
    change(it -> it.put(GROUP, "ledger", GroupConfig.of("ledger", 3)));
    cluster.broker(1).offsets().commit("ledger", QUEUE, 0);
    Storage backup = cluster.backUp(2);
    revokeAndResize();
    cluster.unreadable.addAll(Set.of(1, 3));
    cluster.restore(2, backup);
    restart(2);
    assertThat(cluster.broker(2).operations().groups().progress().of("ledger")).isEmpty();

    cluster.unreadable.clear();
    cluster.pass(LONGER_THAN_ANY_POLL);

    assertThat(cluster.broker(2).operations().groups().progress().of("ledger"))
        .containsEntry(QUEUE, 0L);
    assertThat(TableScan.all(cluster.storage(2).tables(), "catalog-state", Bytes.utf8("arrived/")))
        .isEmpty();
  }

  private void revokeAndResize() {
    change(it -> it.remove(USER, "ann"));
    change(it ->
        it.updateTopic(
            QUEUE.topic(),
            _ -> TopicConfig.of(QUEUE.topic(), 1),
            Optional.of(Set.of(0, 1, 2, 3)),
            0));
    cluster.settle();
  }

  private void assertCurrent(int shard) {
    send(shard);
    assertThat(cluster.broker(shard).authority().principal("ann")).isEmpty();
    assertThat(cluster.broker(shard).topics().layout(QUEUE.topic()).orElseThrow().queues())
        .containsExactly(1, 1, 1, 1);
  }

  private static Tables unreadable() {
    return (Tables)
        Proxy.newProxyInstance(
            Tables.class.getClassLoader(),
            new Class<?>[] {Tables.class},
            (_, _, _) -> {
              throw StorageException.retriable("the database is down", "Wait.");
            });
  }

  private void restart(int shard) {
    cluster.stop(shard);
    cluster.start(shard);
  }

  private void change(Consumer<CatalogDraft> edits) {
    assertThat(cluster.catalog().change(edits).applied()).isTrue();
  }

  private void send(int shard) {
    BrokerFixture.get(
        cluster.broker(shard).sending().send(Requests.to(QUEUE.topic()).body("x").build()));
  }
}
