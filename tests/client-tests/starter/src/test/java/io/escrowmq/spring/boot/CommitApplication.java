package io.escrowmq.spring.boot;

import static org.awaitility.Awaitility.await;

import com.zaxxer.hikari.HikariDataSource;
import io.escrowmq.spring.EscrowListener;
import io.escrowmq.spring.EscrowTemplate;
import io.escrowmq.spring.ReceiveErrorHandler;
import io.escrowmq.spring.TestServer;
import java.sql.Connection;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import javax.sql.DataSource;
import org.springframework.boot.test.util.TestPropertyValues;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DataSourceUtils;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.support.TransactionTemplate;
import org.springframework.util.function.ThrowingConsumer;

/** An application that receives its own messages, in their order. */
final class CommitApplication implements AutoCloseable {
  static final Duration AWAIT_TIMEOUT = Duration.ofMinutes(1);

  final JdbcTemplate sql;
  final JdbcTransactionManager manager;

  /** The failures that the listener's error handler has seen. */
  final List<Exception> failures = new CopyOnWriteArrayList<>();

  private final AnnotationConfigApplicationContext context =
      new AnnotationConfigApplicationContext();
  private final HikariDataSource pool = new HikariDataSource();
  private final AtomicReference<Consumer<String>> work = new AtomicReference<>(_ -> {});
  private final String name;
  private int markers;

  record Listener(JdbcTemplate sql, AtomicReference<Consumer<String>> work) {
    @EscrowListener(topic = "${name}", group = "${name}", ordered = true, backOff = "1s")
    void receive(String text) {
      if (!text.startsWith("marker")) {
        work.get().accept(text);
      }
      sql.update("insert into received values (?)", text);
    }
  }

  CommitApplication(TestServer.Running running, String name, String url, String... properties) {
    this.name = name;
    pool.setJdbcUrl(url);
    sql = new JdbcTemplate(pool);
    manager = new JdbcTransactionManager(pool);
    sql.execute("create table received (text varchar(60))");
    sql.execute("create table booking (id int primary key)");
    running.server().request("POST", "/api/v1/topics", "{\"name\":\"" + name + "\",\"queues\":1}");
    context.registerBean(DataSource.class, () -> pool);
    context.registerBean(JdbcTransactionManager.class, () -> manager);
    context.registerBean(Listener.class, () -> new Listener(sql, work));
    context.registerBean(
        ReceiveErrorHandler.class,
        () ->
            error -> {
              failures.add(error.failure());
              return error.usual();
            });
    TestPropertyValues.of(
            "name=" + name,
            "escrowmq.client.group=" + name,
            "escrowmq.client.servers=" + running.address(),
            "escrowmq.client.create-tables=always")
        .and(properties)
        .applyTo(context);
    context.register(EscrowAutoConfiguration.class);
    context.refresh();
    received(); // the listener then owns its queue
  }

  void onMessage(Consumer<String> action) {
    work.set(action);
  }

  void send(String text) {
    context.getBean(EscrowTemplate.class).to(name).orderingKey("all").send(text);
  }

  /** Runs an action on the transaction's connection, as an older DAO does. */
  void onConnection(ThrowingConsumer<Connection> action) {
    action.accept(DataSourceUtils.getConnection(pool));
  }

  void book(int id) {
    sql.update("insert into booking values (?)", id);
  }

  List<Integer> bookings() {
    return sql.queryForList("select id from booking order by id", Integer.class);
  }

  void inTransaction(Runnable action) {
    TransactionTemplate template = new TransactionTemplate(manager);
    template.setPropagationBehavior(TransactionDefinition.PROPAGATION_REQUIRES_NEW);
    template.executeWithoutResult(_ -> action.run());
  }

  /** Returns the messages whose listener has committed, up to a marker that is sent now. */
  List<String> received() {
    String marker = "marker " + markers++;
    inTransaction(() -> send(marker));
    return await()
        .atMost(AWAIT_TIMEOUT)
        .until(
            () -> sql.queryForList("select text from received", String.class),
            it -> it.contains(marker))
        .stream()
        .filter(it -> !it.startsWith("marker"))
        .toList();
  }

  @Override
  public void close() {
    context.close();
    pool.close();
  }
}
