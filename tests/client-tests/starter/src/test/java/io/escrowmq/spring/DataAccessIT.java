package io.escrowmq.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.escrowmq.server.process.ServerProcess;
import io.escrowmq.spring.internal.database.ApplicationDatabase;
import io.escrowmq.spring.internal.template.DefaultOutbox;
import io.escrowmq.spring.internal.transactions.WatchedTransactions;
import io.escrowmq.spring.setup.EscrowBeans;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Optional;
import org.apache.ibatis.annotations.Insert;
import org.apache.ibatis.session.Configuration;
import org.h2.jdbcx.JdbcDataSource;
import org.jooq.DSLContext;
import org.jooq.SQLDialect;
import org.jooq.impl.DSL;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.mybatis.spring.SqlSessionFactoryBean;
import org.mybatis.spring.SqlSessionTemplate;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.datasource.TransactionAwareDataSourceProxy;
import org.springframework.messaging.converter.ByteArrayMessageConverter;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.support.TransactionTemplate;

/**
 * A message and an application's writes through jOOQ or MyBatis commit together or not at all. The
 * package {@code io.escrowmq.setups} covers JDBC and JPA.
 */
@ExtendWith(TestServer.class)
final class DataAccessIT {

  private static final String TOPIC = "stock";

  private final JdbcDataSource source = new JdbcDataSource();
  private final JdbcTemplate jdbc = new JdbcTemplate(source);
  private ServerProcess server;
  private Outbox outbox;
  private EscrowTemplate messages;

  /** How an application writes a row of the table {@code item}. */
  @FunctionalInterface
  private interface Write {
    void item(String id);
  }

  /** Writes a row of the table {@code item} with MyBatis. */
  interface ItemMapper {
    @Insert("insert into item (id) values (#{id})")
    void add(String id);
  }

  @BeforeEach
  void connect(TestServer.Running running) throws Exception {
    server = running.server();
    source.setUrl("jdbc:h2:mem:access-" + System.identityHashCode(this) + ";DB_CLOSE_DELAY=-1");
    jdbc.execute("create table item (id varchar(36) primary key)");
    ApplicationDatabase database = new ApplicationDatabase(source);
    database.createTables();
    outbox =
        DefaultOutbox.create(
            ServerAddress.of(server.nameServer()),
            OutboxSettings.defaults("warehouse", TransactionMode.OUTBOX, true),
            Optional.of(database));
    messages = EscrowBeans.template(outbox, new ByteArrayMessageConverter());
  }

  @AfterEach
  void disconnect() {
    outbox.close();
  }

  @Test
  void withJooq() throws Exception {
    DSLContext jooq = DSL.using(new TransactionAwareDataSourceProxy(source), SQLDialect.H2);
    assertTogether(
        new DataSourceTransactionManager(source),
        "jooq",
        id -> jooq.execute("insert into item (id) values (?)", id));
  }

  @Test
  void withMyBatis() throws Exception {
    Configuration configuration = new Configuration();
    configuration.addMapper(ItemMapper.class);
    SqlSessionFactoryBean factory = new SqlSessionFactoryBean();
    factory.setDataSource(source);
    factory.setConfiguration(configuration);
    SqlSessionTemplate sessions = new SqlSessionTemplate(factory.getObject());
    assertTogether(
        new DataSourceTransactionManager(source),
        "mybatis",
        id -> sessions.getMapper(ItemMapper.class).add(id));
  }

  private void assertTogether(PlatformTransactionManager manager, String name, Write write)
      throws Exception {
    new WatchedTransactions().postProcessBeforeInitialization(manager, "manager");
    TransactionTemplate transaction = new TransactionTemplate(manager);
    transaction.executeWithoutResult(status -> {
      write.item(name);
      send(name);
    });
    transaction.executeWithoutResult(status -> {
      write.item(name + "-given-up");
      send(name + "-given-up");
      status.setRollbackOnly();
    });
    // The key exists already, so the database rejects the row, at the latest at the commit.
    assertThatThrownBy(() ->
            transaction.executeWithoutResult(status -> {
              send(name + "-refused");
              write.item(name);
            }))
        .isInstanceOf(RuntimeException.class);

    assertThat(jdbc.queryForList("select id from item", String.class)).containsExactly(name);
    await()
        .atMost(Duration.ofSeconds(60))
        .until(() -> server.get("/api/v1/transactions?state=held").contains("\"transactions\":[]"));
    assertThat(found(name)).contains("\"keys\":[\"" + name + "\"]");
    assertThat(found(name + "-given-up")).contains("\"messages\":[]");
    assertThat(found(name + "-refused")).contains("\"messages\":[]");
  }

  private void send(String key) {
    messages.to(TOPIC).keys(key).send(key.getBytes(StandardCharsets.UTF_8));
  }

  private String found(String key) throws Exception {
    return server.get("/api/v1/messages?topic=" + TOPIC + "&key=" + key);
  }
}
