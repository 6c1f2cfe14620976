package io.escrowmq.spring.internal.half;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.journal.Journal;
import io.escrowmq.light.Outcome;
import io.escrowmq.spring.BusinessDatabase;
import io.escrowmq.spring.Drafts;
import io.escrowmq.spring.EscrowTenants;
import io.escrowmq.spring.OutboxSettings;
import io.escrowmq.spring.ServerAddress;
import io.escrowmq.spring.TransactionMode;
import io.escrowmq.spring.internal.client.SharedClient;
import io.escrowmq.spring.internal.database.ApplicationDatabase;
import io.escrowmq.spring.internal.outbox.OutboxRelays;
import io.escrowmq.tables.ApplicationTable;
import io.escrowmq.tables.TableSchema;
import io.escrowmq.tables.internal.DatabaseLogin;
import io.escrowmq.tables.internal.JournalKeys;
import io.escrowmq.tables.internal.JournalTable;
import io.escrowmq.tables.internal.TableOwner;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.junit.jupiter.api.Test;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DelegatingDataSource;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;
import org.springframework.jdbc.datasource.TransactionAwareDataSourceProxy;

/** Tests which journal answers a check-back, and which rows the cleaner deletes. */
class JournalsTest {

  private static final long NOW_MS = 1_800_000_000_000L;
  private static final long OLD_MS = NOW_MS - JournalCleaner.RETENTION.toMillis() - 1;
  private static final String CLUSTER = ServerAddress.of("b:9876, a:9876").servers();
  private static final DatabaseLogin LOGIN = new DatabaseLogin("", "bank:5432", "teller", "1");
  private static final String NAME = "0123456789ab";

  private final JournalKeys keys = new JournalKeys("bank", CLUSTER, false);
  private final String url = "jdbc:h2:mem:" + UUID.randomUUID() + ";DB_CLOSE_DELAY=-1";

  /** Returns a schema that has the same name row as all others, as if cloned from a template. */
  private ApplicationDatabase cloned(String schema) throws SQLException {
    new JdbcTemplate(new DriverManagerDataSource(url)).execute("create schema " + schema);
    ApplicationDatabase database =
        new ApplicationDatabase(new DriverManagerDataSource(url + ";SCHEMA=" + schema));
    database.createTables();
    row(database, "journal:" + NAME, "J");
    return database;
  }

  private static String row(ApplicationDatabase database, String key, String state) {
    new JdbcTemplate(database.access().source())
        .update("insert into escrow_tx (tx_id, state) values (?, ?)", key, state);
    return key;
  }

  private static List<String> rows(ApplicationDatabase database) {
    return new JdbcTemplate(database.access().source())
        .queryForList("select tx_id from escrow_tx where state <> 'J'", String.class);
  }

  private static String id(ApplicationDatabase application, ApplicationDatabase tenant)
      throws SQLException {
    return tenant
        .access()
        .withAutoCommit(it ->
            new JournalDirectory(application.access())
                .identify(new JournalTable(TableSchema.DEFAULT, it))
                .id());
  }

  @Test
  void theKeyFormatIsFixed() {
    assertThat(JournalKeys.hash(NAME, "bank.public", "")).isEqualTo("91d54b1e33d84daa");
    assertThat(keys.next("91d54b1e33d84daa", "", LOGIN, NOW_MS))
        .startsWith("67f42db0-1a3185c5000-91d54b1e33d84daa-")
        .endsWith("ffff4371aefdd3")
        .hasSize(Journal.MAX_CHARACTERS);
  }

  @Test
  void aMissingRowCountsOnlyInTheJournalThatTheKeyNames() throws SQLException {
    ApplicationDatabase north = cloned("north");
    ApplicationDatabase south = cloned("south");
    String key = releasedKey(id(south, south));

    assertThat(new JournalDirectory(north.access()).outcome(key)).isEqualTo(Outcome.UNKNOWN);
    assertThat(new JournalDirectory(south.access()).outcome(key)).isEqualTo(Outcome.ROLLBACK);
    assertThat(rows(north)).isEmpty();
  }

  /** Unnamed H2 databases have one URL, like databases that a proxy selects by the user's name. */
  @Test
  void clonesWithOneAddressAreAllAskedAndAllRelayed() throws SQLException {
    try (SingleConnectionDataSource north =
            new SingleConnectionDataSource("jdbc:h2:mem:", "north", "", true);
        SingleConnectionDataSource south =
            new SingleConnectionDataSource("jdbc:h2:mem:", "south", "", true)) {
      ApplicationDatabase application =
          new ApplicationDatabase(
              new BusinessDatabase(north)
                  .withTenants(EscrowTenants.of(Map.of("north", north, "south", south))));
      application.createTables();
      application.create(ApplicationTable.OUTBOX);
      application.tenants().values().forEach(tenant -> row(tenant, "journal:" + NAME, "J"));
      String id = id(application, new ApplicationDatabase(south));
      String committed = row(new ApplicationDatabase(south), keys.next(id, "", LOGIN, NOW_MS), "C");
      JournalDirectory journals = new JournalDirectory(application.access());

      assertThat(id(application, new ApplicationDatabase(north))).isEqualTo(id);
      assertThat(journals.outcome(committed)).isEqualTo(Outcome.COMMIT);
      assertThat(journals.outcome(releasedKey(id))).isEqualTo(Outcome.ROLLBACK);

      OutboxSettings settings = OutboxSettings.defaults("bank", TransactionMode.OUTBOX, true);
      try (SharedClient client = Drafts.unconnected();
          OutboxRelays outbox = new OutboxRelays(client, settings, application)) {
        outbox.refresh();
        assertThat(outbox.relays()).hasSize(2);
      }
    }
  }

  @Test
  void onlyAPlainDataSourceIsASinglePool() {
    DriverManagerDataSource plain = new DriverManagerDataSource(url);

    assertThat(
            List.<DataSource>of(
                plain, new TransactionAwareDataSourceProxy(plain), new DelegatingDataSource(plain)))
        .map(it -> new JournalDirectory(new ApplicationDatabase(it).access()).hasSinglePool())
        .containsExactly(true, true, false);
  }

  @Test
  void keysOfReleasedVersionsAreAnswered() throws SQLException {
    ApplicationDatabase north = cloned("north");
    ApplicationDatabase south = cloned("south");
    JournalDirectory alone = new JournalDirectory(north.access());
    JournalDirectory both =
        new JournalDirectory(
            new ApplicationDatabase(
                    new BusinessDatabase(north.access().source())
                        .withTenants(
                            EscrowTenants.of(
                                Map.of(
                                    "north",
                                    north.access().source(),
                                    "south",
                                    south.access().source()))))
                .access());

    assertThat(alone.outcome(row(north, NAME + ".1", "C"))).isEqualTo(Outcome.COMMIT);
    assertThat(alone.outcome(NAME + ".2")).isEqualTo(Outcome.ROLLBACK);
    assertThat(alone.outcome("ba9876543210.3")).isEqualTo(Outcome.UNKNOWN);
    assertThat(alone.outcome(UUID.randomUUID().toString())).isEqualTo(Outcome.UNKNOWN);
    assertThat(both.outcome(row(south, NAME + ".2", "C"))).isEqualTo(Outcome.COMMIT);
    assertThat(both.outcome(NAME + ".4")).isEqualTo(Outcome.UNKNOWN);
  }

  @Test
  void theCleanerDeletesOnlyOldDecidedRowsOfItsGroup() throws SQLException {
    ApplicationDatabase south = cloned("south");
    ApplicationDatabase application =
        new ApplicationDatabase(
            new BusinessDatabase(cloned("north").access().source())
                .withTenants(EscrowTenants.of(Map.of("south", south.access().source()))));
    String id = id(application, south);
    JournalKeys stopped = new JournalKeys("bank", CLUSTER, false).inCluster("a");
    String undecided = stopped.next(id, "", LOGIN, OLD_MS);
    List<String> kept =
        List.of(
            undecided,
            stopped.next(id, "", LOGIN, NOW_MS),
            new JournalKeys("bank", CLUSTER, false).next(id, "", LOGIN, OLD_MS),
            stopped.inCluster("b").next(id, "", LOGIN, OLD_MS),
            new JournalKeys("shop", CLUSTER, false).inCluster("a").next(id, "", LOGIN, OLD_MS),
            NAME + ".1",
            "order-7",
            stopped.boundAt(1) + "-plain");
    kept.forEach(key -> row(south, key, "C"));
    row(south, stopped.next(id, "", LOGIN, OLD_MS), "R");
    new JdbcTemplate(south.access().source())
        .batchUpdate(
            "insert into escrow_tx (tx_id, state) values (?, 'C')",
            Stream.generate(() -> new Object[] {stopped.next(id, "", LOGIN, OLD_MS)})
                .limit(10_001)
                .toList());

    new JournalCleaner(
            new JournalDirectory(application.access()),
            keys,
            () -> Optional.of(keys.inCluster("a")),
            _ -> Optional.of(Set.of(undecided)))
        .clean(NOW_MS);

    assertThat(rows(south)).containsExactlyInAnyOrderElementsOf(kept);
  }

  @Test
  void withoutTheBrokersListOnlyOwnConfirmedRowsAreDeleted() throws SQLException {
    ApplicationDatabase database = cloned("north");
    String id = id(database, database);
    JournalCleaner cleaner =
        new JournalCleaner(
            new JournalDirectory(database.access()), keys, Optional::empty, _ -> Optional.empty());
    String foreign =
        row(database, new JournalKeys("bank", CLUSTER, false).next(id, "", LOGIN, OLD_MS), "C");
    String unconfirmed = row(database, keys.next(id, "", LOGIN, OLD_MS), "C");
    String confirmed = row(database, keys.next(id, "", LOGIN, OLD_MS), "C");
    cleaner.onHeld(unconfirmed);
    cleaner.onHeld(confirmed);
    cleaner.onFinished(confirmed);

    cleaner.clean(NOW_MS);
    cleaner.clean(NOW_MS);

    assertThat(rows(database)).containsExactlyInAnyOrder(foreign, unconfirmed);
  }

  /** The restored broker has lost the commit, and lists the transaction as undecided again. */
  @Test
  void aCleanedRowIsNeverTakenForARollback() throws SQLException {
    ApplicationDatabase database = cloned("north");
    JournalDirectory journals = new JournalDirectory(database.access());
    JournalRegistrar sender = registrar(journals, "a@prod");
    String committed = row(database, newKey(sender, database, journals, OLD_MS - 1), "C");
    cleaner(journals, sender).clean(NOW_MS);
    row(database, newKey(sender, database, journals, OLD_MS), "C");
    cleaner(journals, sender, committed).clean(NOW_MS);

    assertThat(journals.outcome(committed)).isEqualTo(Outcome.UNKNOWN);
    assertThat(database.access().<Boolean>withJournal(it -> it.mayLackRow(committed))).isTrue();
    assertThat(rows(database)).isEmpty();
    assertThat(
            database
                .access()
                .<List<String>>withJournal(it -> it.keysBetween("cleaned", "cleanee", 9)))
        .hasSize(1);
  }

  @Test
  void aSenderThatDiedBeforeItsCommitIsRolledBackAfterAnyOutage() throws SQLException {
    ApplicationDatabase database = cloned("north");
    JournalDirectory journals = new JournalDirectory(database.access());
    JournalRegistrar sender = registrar(journals, "a@prod");
    String earlier = newKey(sender, database, journals, OLD_MS - 2);
    row(database, newKey(sender, database, journals, OLD_MS - 1), "C");
    String later = newKey(sender, database, journals, OLD_MS);

    new JournalCleaner(journals, keys, sender::clusterKeys, _ -> Optional.empty()).clean(NOW_MS);
    cleaner(journals, sender, earlier, later).clean(NOW_MS);

    assertThat(rows(database)).containsExactly(earlier);
    assertThat(List.of(earlier, later)).map(journals::outcome).containsOnly(Outcome.ROLLBACK);
  }

  /** The clusters are in different networks, and have one address. */
  @Test
  void aClusterThatTakesAJournalDeletesNoRowOfAnotherCluster() throws SQLException {
    ApplicationDatabase database = cloned("north");
    JournalDirectory journals = new JournalDirectory(database.access());
    JournalRegistrar production = registrar(journals, "a@prod");
    String parked = row(database, newKey(production, database, journals, OLD_MS), "C");
    production.refresh(OLD_MS);

    JournalRegistrar staging = registrar(journals, "b@prod");
    newKey(staging, database, journals, NOW_MS);
    staging.refresh(NOW_MS);
    assertThat(database.access().<TableOwner>withJournal(it -> it.owner()).cluster())
        .isEqualTo("b");

    cleaner(journals, staging).clean(NOW_MS);
    assertThat(journals.outcome(parked)).isEqualTo(Outcome.COMMIT);

    cleaner(journals, production).clean(NOW_MS);
    assertThat(rows(database)).doesNotContain(parked);
  }

  private JournalCleaner cleaner(
      JournalDirectory journals, JournalRegistrar registrar, String... undecided) {
    return new JournalCleaner(
        journals, keys, registrar::clusterKeys, _ -> Optional.of(Set.of(undecided)));
  }

  @Test
  void aJournalFromBeforeAKeyAnswersNoRollback() throws SQLException {
    ApplicationDatabase database = cloned("north");
    JdbcTemplate jdbc = new JdbcTemplate(database.access().source());
    JournalDirectory journals = new JournalDirectory(database.access());
    JournalRegistrar sender = registrar(journals, "a@prod");
    newKey(sender, database, journals, OLD_MS);
    sender.refresh(OLD_MS);
    String early = newKey(sender, database, journals, OLD_MS);
    jdbc.execute("create table backup as select * from escrow_tx");
    String lostWithinMark = row(database, newKey(sender, database, journals, OLD_MS + 1), "C");
    sender.refresh(NOW_MS);
    String committed = row(database, newKey(sender, database, journals, NOW_MS), "C");
    assertThat(journals.outcome(newKey(sender, database, journals, NOW_MS)))
        .isEqualTo(Outcome.ROLLBACK);

    jdbc.execute("delete from escrow_tx; insert into escrow_tx select * from backup");
    sender.refresh(NOW_MS + 1);

    assertThat(journals.outcome(committed)).isEqualTo(Outcome.UNKNOWN);
    assertThat(database.access().<Boolean>withJournal(it -> it.mayLackRow(committed))).isTrue();
    assertThat(journals.outcome(lostWithinMark)).isEqualTo(Outcome.ROLLBACK);
    assertThat(journals.outcome(early)).isEqualTo(Outcome.ROLLBACK);
    assertThat(journals.outcome(newKey(sender, database, journals, NOW_MS + 1)))
        .isEqualTo(Outcome.ROLLBACK);
  }

  @Test
  void anotherClusterIsRefusedUnlessItHasReplacedTheOwner() throws SQLException {
    ApplicationDatabase database = cloned("north");
    JournalDirectory journals = new JournalDirectory(database.access());
    for (String owner : List.of("a@prod", "b@prod", "c@test")) {
      JournalRegistrar sender = registrar(journals, owner);
      newKey(sender, database, journals, NOW_MS);
      sender.refresh(NOW_MS);
    }

    assertThatThrownBy(() -> newKey(registrar(journals, "d@laptop"), database, journals, NOW_MS))
        .hasMessageContainingAll("belongs to the cluster b", "./mq table move journal --to d");
  }

  @Test
  void aJournalFollowsItsApplicationOnceTheOwnersSendersHaveStopped() throws SQLException {
    ApplicationDatabase database = cloned("north");
    JournalDirectory journals = new JournalDirectory(database.access());
    JournalRegistrar former = registrar(journals, "a@prod");
    newKey(former, database, journals, NOW_MS);
    former.refresh(NOW_MS);
    String rolledBack = newKey(former, database, journals, NOW_MS + 1);
    List<JournalRegistrar> moved =
        List.of(registrar(journals, "b@next"), registrar(journals, "b@next"));
    moved.forEach(it -> it.refresh(NOW_MS));
    assertThatThrownBy(() -> newKey(moved.get(0), database, journals, NOW_MS + 2))
        .hasMessageContaining("belongs to the cluster a");

    former.close(() -> NOW_MS + 2);
    for (JournalRegistrar instance : moved) {
      newKey(instance, database, journals, NOW_MS + 3);
      instance.refresh(NOW_MS + 3);
    }

    assertThat(database.access().<TableOwner>withJournal(it -> it.owner()).cluster())
        .isEqualTo("b");
    assertThat(journals.outcome(rolledBack)).isEqualTo(Outcome.ROLLBACK);
    long expiredMs = NOW_MS + 3 + JournalRegistrar.MARK_PERIOD_MS;
    JournalRegistrar laptop = registrar(journals, "dedededede000001@laptop");
    assertThatThrownBy(() -> newKey(laptop, database, journals, expiredMs))
        .hasMessageContaining("the disposable cluster");
    assertThat(newKey(registrar(journals, "c@third"), database, journals, expiredMs)).isNotEmpty();
  }

  @Test
  void aDisposableClusterAtTheOwnersAddressIsRefusedOnceItsIdIsKnown() throws SQLException {
    ApplicationDatabase database = cloned("north");
    JournalDirectory journals = new JournalDirectory(database.access());
    JournalRegistrar stray = registrar(journals, "dedededede000001@mq");
    for (JournalRegistrar sender : List.of(registrar(journals, "a@mq"), stray)) {
      newKey(sender, database, journals, NOW_MS);
      sender.refresh(NOW_MS);
    }

    assertThatThrownBy(() -> newKey(stray, database, journals, NOW_MS))
        .hasMessageContaining("belongs to the cluster a");
  }

  private static JournalRegistrar registrar(JournalDirectory journals, String owner) {
    TableOwner self = TableOwner.parse(owner);
    return new JournalRegistrar(
        journals,
        new JournalKeys("bank", CLUSTER, true),
        self,
        () -> CompletableFuture.completedFuture(self.cluster()));
  }

  private static String newKey(
      JournalRegistrar sender, ApplicationDatabase database, JournalDirectory journals, long nowMs)
      throws SQLException {
    return database.access().withJournal(it -> sender.newKey(journals.identify(it), it, nowMs));
  }

  /** Returns a key of release 1.0.0, which has no origin. */
  private static String releasedKey(String id) {
    return "67f42db0-1a3185c5000-" + id + "-0123456789abcdef0123456789";
  }
}
