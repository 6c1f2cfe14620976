package io.escrowmq.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assertions.assertAll;

import io.escrowmq.dev.mariadb.DevMariaDb;
import io.escrowmq.dev.mariadb.DevMySql;
import io.escrowmq.dev.postgres.DevPostgres;
import io.escrowmq.light.EscrowClient;
import io.escrowmq.light.Outcome;
import io.escrowmq.outbox.OutboxRelay;
import io.escrowmq.spring.boot.EscrowAutoConfiguration;
import io.escrowmq.spring.internal.client.SharedClient;
import io.escrowmq.spring.internal.database.ApplicationDatabase;
import io.escrowmq.spring.internal.half.HalfMessagePath;
import io.escrowmq.spring.internal.half.JournalDirectory;
import io.escrowmq.spring.setup.EscrowBeans;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.aop.support.AopUtils;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DelegatingDataSource;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.datasource.lookup.AbstractRoutingDataSource;
import org.springframework.messaging.converter.ByteArrayMessageConverter;

/** Tests sends of an application that has a schema for each tenant, cloned from one template. */
@ExtendWith(TestServer.class)
class TenantsIT {

  private static final ThreadLocal<String> TENANT = new ThreadLocal<>();
  private static final AtomicInteger SCHEMAS = new AtomicInteger();

  private final Map<String, DataSource> tenants = new ConcurrentHashMap<>();

  @AfterEach
  void clearTenant() {
    TENANT.remove();
  }

  /** Returns a routing data source without a default tenant. */
  private DataSource routing(Function<String, String> urls) throws SQLException {
    for (String name : List.of("north", "south")) {
      DataSource source = new DriverManagerDataSource(urls.apply(name + SCHEMAS.incrementAndGet()));
      SendingApplication.withTables(new ApplicationDatabase(source));
      new JdbcTemplate(source)
          .update("insert into escrow_tx (tx_id, state) values ('journal:0123456789ab', 'J')");
      tenants.put(name, source);
    }
    AbstractRoutingDataSource routing =
        new AbstractRoutingDataSource() {
          @Override
          protected Object determineCurrentLookupKey() {
            return TENANT.get();
          }
        };
    routing.setTargetDataSources(new HashMap<>(tenants));
    routing.afterPropertiesSet();
    return routing;
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void checkBacksReadTheTenantsJournalAndKeepTheOrder(boolean listed, TestServer.Running running)
      throws SQLException {
    BusinessDatabase database = new BusinessDatabase(routing(running.postgres()::url));
    assertCheckBacks(
        running,
        new ApplicationDatabase(
            listed ? database.withTenants(EscrowTenants.of(tenants)) : database));
  }

  private void assertCheckBacks(TestServer.Running running, ApplicationDatabase database) {
    try (SendingApplication bank =
        new SendingApplication(running, TransactionMode.HALF, database)) {
      TENANT.set("south");
      bank.crashAfter(false, "rolled back");
      bank.crashAfter(true, "first");
      TENANT.set("north");
      bank.commit(() -> bank.send("second"));

      assertThat(bank.delivered()).containsExactly("first", "second");

      try (SharedClient client = new SharedClient(ServerAddress.of(running.address()), bank.name)) {
        HalfMessagePath other = new HalfMessagePath(client, Drafts.settings(bank.name), database);
        other.resume();
        other.cleanJournals(Instant.now().plus(Duration.ofHours(1)).toEpochMilli());
      }
      assertThat(
              new JdbcTemplate(tenants.get("south"))
                  .queryForList("select state from escrow_tx", String.class))
          .containsOnly("J");
    }
  }

  @Test
  void aTransactionMaySelectItsSchemaButNotChangeIt(TestServer.Running running)
      throws SQLException {
    routing(running.postgres()::url);
    assertSchemaSwitch(running, "set search_path = ");
  }

  private void assertSchemaSwitch(TestServer.Running running, String use) {
    try (SendingApplication bank =
        new SendingApplication(
            running, TransactionMode.HALF, new ApplicationDatabase(tenants.get("north")))) {
      String useSouth = use + "south" + SCHEMAS.get();
      bank.commit(() -> bank.send("north"));
      bank.commit(() -> {
        bank.sql.execute(useSouth);
        bank.send("south");
      });
      assertThatThrownBy(() ->
              bank.commit(() -> {
                bank.send("hidden row");
                bank.send("second hidden row");
                bank.sql.execute(useSouth);
              }))
          .hasMessageContaining("changed its schema");

      assertThat(bank.delivered()).containsExactly("north", "south");
    }
  }

  /** A committed row would release the expired hold too, if the hold's rollback were lost. */
  @Test
  void aChangedSchemaCommitsNoRowOfAnExpiredHold(TestServer.Running running) throws SQLException {
    routing(running.postgres()::url);
    try (SendingApplication bank =
        new SendingApplication(
            running, TransactionMode.HALF, new ApplicationDatabase(tenants.get("north")))) {
      Runnable slow =
          () -> {
            EscrowBeans.template(bank.outbox, new ByteArrayMessageConverter())
                .send(bank.name, "slow");
            bank.sql.execute("set local search_path = south" + SCHEMAS.get());
            SendingApplication.until(() -> bank.hasTransaction("rolled-back"));
          };
      assertAll(
          () ->
              assertThatThrownBy(() -> bank.commit(slow))
                  .hasMessageContaining("changed its schema"),
          () ->
              assertThat(bank.sql.queryForList("select state from escrow_tx", String.class))
                  .doesNotContain("C"),
          () -> assertThat(bank.delivered()).isEmpty());
    }
  }

  @Test
  void anOutboxServesTheListedTenants(TestServer.Running running) throws SQLException {
    assertRelays(running, routing(running.postgres()::url));
  }

  private void assertRelays(TestServer.Running running, DataSource routing) {
    DataSource south = tenants.remove("south");
    ApplicationDatabase database =
        new ApplicationDatabase(
            new BusinessDatabase(routing).withTenants(EscrowTenants.of(tenants)));
    try (SendingApplication bank =
        new SendingApplication(running, TransactionMode.OUTBOX, database)) {
      TENANT.set("north");
      bank.commit(() -> bank.send("north"));
      SendingApplication.until(() -> !bank.received.isEmpty());
      TENANT.set("south");
      assertThatThrownBy(() -> bank.commit(() -> bank.send("unserved")))
          .hasMessageContaining("EscrowTenants");
      tenants.put("south", south);
      tenants.remove("north");
      bank.commit(() -> bank.send("south"));

      assertThat(bank.delivered()).containsExactly("north", "south");
      assertThat(bank.outbox.relays())
          .extracting(OutboxRelay::name)
          .containsExactly(bank.name + "/south");
    }
  }

  @Test
  @Tag("mariadb")
  void aDatabaseForEachTenantOnMariaDb(TestServer.Running running) throws Exception {
    try (DevMariaDb server = DevMariaDb.start()) {
      assertDatabases(running, server::url);
    }
  }

  @Test
  @Tag("mysql")
  void aDatabaseForEachTenantOnMySql(TestServer.Running running) throws Exception {
    try (DevMySql server = DevMySql.start()) {
      assertDatabases(
          running,
          name -> {
            server.execute("create database " + name);
            return server.adminUrl(name);
          });
    }
  }

  private void assertDatabases(TestServer.Running running, Function<String, String> urls)
      throws SQLException {
    DataSource routing = routing(urls);
    assertCheckBacks(running, new ApplicationDatabase(routing));
    assertSchemaSwitch(running, "use ");
    assertRelays(running, routing);
  }

  @Test
  void bothModesTellAnUnlistedCloneFromItsOriginal(TestServer.Running running) throws SQLException {
    try (DevPostgres other = DevPostgres.start()) {
      String north = running.postgres().url("cloned");
      String south = other.url("cloned");

      assertIdentities(running, north, south, "create role teller superuser login");
    }
  }

  @Test
  @Tag("mariadb")
  void clonesOnMariaDb(TestServer.Running running) throws Exception {
    try (DevMariaDb first = DevMariaDb.start();
        DevMariaDb second = DevMariaDb.start()) {
      assertIdentities(
          running,
          first.url("cloned"),
          second.url("cloned"),
          "grant all on *.* to teller@localhost identified by 'secret'");
    }
  }

  private void assertIdentities(
      TestServer.Running running, String north, String south, String createUser)
      throws SQLException {
    String otherUser = "&user=teller&password=secret";
    DataSource original = new DriverManagerDataSource(north);
    DataSource clone = new DriverManagerDataSource(south);
    DataSource proxied =
        reporting(north, DataSource.class, new DriverManagerDataSource(south + otherUser));
    DataSource sameTable = new DriverManagerDataSource(north + otherUser);
    for (DataSource source : List.of(original, clone)) {
      SendingApplication.withTables(new ApplicationDatabase(source));
      new JdbcTemplate(source).execute(createUser);
      new JdbcTemplate(source)
          .update("insert into escrow_tx (tx_id, state) values ('journal:0123456789ab', 'J')");
    }
    assertAll(
        () ->
            assertThat(checkBack(running, original, clone)).as("clone").isEqualTo(Outcome.UNKNOWN),
        () ->
            assertThat(checkBack(running, original, proxied))
                .as("proxy")
                .isEqualTo(Outcome.UNKNOWN),
        () -> assertThat(checkBack(running, original, sameTable)).isEqualTo(Outcome.ROLLBACK),
        () ->
            assertThatThrownBy(() -> sendToOutbox(running, original, clone))
                .hasMessageContaining("EscrowTenants"),
        () ->
            assertThatThrownBy(() -> sendToOutbox(running, original, proxied))
                .hasMessageContaining("EscrowTenants"),
        () -> sendToOutbox(running, original, sameTable));
  }

  /** Returns the answer for a tenant's transaction whose row the default journal lacks. */
  private static Outcome checkBack(
      TestServer.Running running, DataSource usual, DataSource tenant) {
    ApplicationDatabase database = withUnlisted(usual, tenant);
    TENANT.set("unlisted");
    try (SendingApplication bank =
        new SendingApplication(running, TransactionMode.HALF, database)) {
      bank.crashAfter(true, "paid");
      String key =
          bank.sql.queryForObject(
              "delete from escrow_tx where state = 'C' returning tx_id", String.class);
      TENANT.remove();
      Outcome outcome = new JournalDirectory(database.access()).outcome(key);
      // Other tests on the shared server wait until no transaction is held.
      try (EscrowClient operator = EscrowClient.at(running.address()).start()) {
        var _ = operator.transactions(bank.name, any -> Outcome.ROLLBACK);
        SendingApplication.until(() -> !bank.hasTransaction("held"));
      }
      return outcome;
    }
  }

  private static void sendToOutbox(
      TestServer.Running running, DataSource usual, DataSource tenant) {
    TENANT.remove();
    try (SendingApplication bank =
        new SendingApplication(running, TransactionMode.OUTBOX, withUnlisted(usual, tenant))) {
      TENANT.set("unlisted");
      bank.commit(() -> bank.send("paid"));
    }
  }

  /** Routes by the current tenant, in a way that the starter cannot inspect. */
  private static ApplicationDatabase withUnlisted(DataSource usual, DataSource tenant) {
    return new ApplicationDatabase(
        new DelegatingDataSource(usual) {
          @Override
          public Connection getConnection() throws SQLException {
            return (TENANT.get() == null ? usual : tenant).getConnection();
          }
        });
  }

  /** Makes connections report another URL, as if a proxy at that URL had selected their server. */
  private static <T> T reporting(String url, Class<T> type, Object target) {
    InvocationHandler handler =
        (self, method, arguments) -> {
          Object result = AopUtils.invokeJoinpointUsingReflection(target, method, arguments);
          return switch (method.getName()) {
            case "getConnection", "getMetaData" -> reporting(url, method.getReturnType(), result);
            case "getURL" -> url;
            default -> result;
          };
        };
    return type.cast(
        Proxy.newProxyInstance(TenantsIT.class.getClassLoader(), new Class<?>[] {type}, handler));
  }

  /** A listener, whose presence makes the starter look for the inbox. */
  static class Credits {
    @EscrowListener(topic = "tenants", group = "tenants")
    void credit(String cents) {}
  }

  @Test
  void anApplicationStartsWithoutADefaultTenant(TestServer.Running running) throws SQLException {
    DataSource routing = routing(name -> "jdbc:h2:mem:" + name + ";DB_CLOSE_DELAY=-1");
    ApplicationContextRunner application =
        new ApplicationContextRunner()
            .withConfiguration(AutoConfigurations.of(EscrowAutoConfiguration.class))
            .withPropertyValues("escrowmq.client.servers=" + running.address())
            .withBean(DataSource.class, () -> routing)
            .withBean(Credits.class);

    application.run(beans -> assertThat(beans).getFailure().hasMessageContaining("EscrowTenants"));
    application
        .withPropertyValues(
            "escrowmq.client.transactions=half",
            "escrowmq.client.send.without-transaction=direct",
            "escrowmq.client.inbox.clean=false",
            "escrowmq.client.recovery.checkpoints=false")
        .run(beans -> {
          beans.getBean(Outbox.class).resume();
          assertThatThrownBy(() -> beans.getBean(EscrowTemplate.class).send("no.topic", "12"))
              .hasMessageContaining("rename the topic");
        });
    application
        .withPropertyValues("escrowmq.client.create-tables=always")
        .run(beans -> assertThat(beans).getFailure().hasMessageContaining("EscrowTenants"));
    application
        .withBean(EscrowTenants.class, () -> EscrowTenants.of(tenants))
        .run(beans ->
            assertThat(
                    new ApplicationDatabase(tenants.get("south")).access().hasTable("escrow_inbox"))
                .isTrue());
  }
}
