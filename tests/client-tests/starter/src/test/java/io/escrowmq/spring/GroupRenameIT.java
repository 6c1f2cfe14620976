package io.escrowmq.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.escrowmq.light.EscrowClient;
import io.escrowmq.light.Outgoing;
import io.escrowmq.spring.boot.EscrowAutoConfiguration;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.boot.test.util.TestPropertyValues;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

/** Deploys an application whose listener changes its group. */
@ExtendWith({TestServer.class, OutputCaptureExtension.class})
final class GroupRenameIT {

  private static final String TOPIC = "renamed-transfers";

  private final TestServer.Running running;
  private final DataSource source;
  private final JdbcTemplate sql;
  private final List<AnnotationConfigApplicationContext> started = new ArrayList<>();

  /** Fails on "bad", and on "late" until the group is renamed. */
  record Bank(JdbcTemplate sql, String former) {
    @EscrowListener(
        topic = TOPIC,
        group = "${group}",
        formerGroups = "${former}",
        replacedGroups = "${replaced:}",
        attempts = 1_000,
        backOff = "1s",
        notRetried = IllegalArgumentException.class)
    void credit(String text) {
      if (text.equals("bad") && former.isEmpty()) {
        throw new IllegalArgumentException("no such account");
      } else if (text.equals("late") && former.isEmpty()) {
        throw new IllegalStateException("the account is locked");
      }
      sql.update("insert into ledger values (?)", text);
    }

    @EscrowDeadLetters(of = "${group}")
    void refund(String text) {
      sql.update("insert into ledger values (?)", "refund " + text);
    }
  }

  GroupRenameIT(TestServer.Running running) {
    this.running = running;
    this.source = new DriverManagerDataSource(running.postgres().url("renamed"));
    this.sql = new JdbcTemplate(source);
  }

  @AfterEach
  void stop() {
    started.forEach(AnnotationConfigApplicationContext::close);
  }

  private AnnotationConfigApplicationContext start(String former, String group, String... more) {
    AnnotationConfigApplicationContext context = new AnnotationConfigApplicationContext();
    started.add(context);
    TestPropertyValues.of(
            "former=" + former,
            "group=" + group,
            "spring.application.name=renamed-bank",
            "escrowmq.client.servers=" + running.address(),
            "escrowmq.client.create-tables=always")
        .and(more)
        .applyTo(context);
    context.registerBean(DataSource.class, () -> source);
    context.registerBean(Bank.class, () -> new Bank(sql, former));
    context.register(EscrowAutoConfiguration.class);
    context.refresh();
    return context;
  }

  private List<String> ledger() {
    return sql.queryForList("select entry from ledger", String.class);
  }

  private void send(String... texts) {
    try (EscrowClient client = EscrowClient.at(running.address()).start()) {
      List.of(texts).forEach(it -> client.send(Outgoing.to(TOPIC, it)));
    }
  }

  private void awaitEntries(String... entries) {
    await().atMost(Duration.ofMinutes(1)).until(() -> ledger().containsAll(List.of(entries)));
  }

  @Test
  void onlyADeclaredRenameBooksEachPaymentOnce(CapturedOutput output) {
    sql.execute("create table ledger (entry varchar(20))");
    running.server().request("POST", "/api/v1/topics", "{\"name\":\"" + TOPIC + "\",\"queues\":2}");
    AnnotationConfigApplicationContext first = start("", "name-1");
    send("a", "bad", "late");
    awaitEntries("a", "refund bad");
    await().atMost(Duration.ofMinutes(1)).until(() -> output.getAll().contains("is locked"));

    assertThatThrownBy(() -> start("", "name-2"))
        .hasStackTraceContaining("add formerGroups = \"name-1\"");
    AnnotationConfigApplicationContext second = start("name-1", "name-2");
    send("b", "c");
    awaitEntries("b", "c");
    first.close();
    awaitEntries("late");

    AnnotationConfigApplicationContext rolledBack = start("", "name-1");
    second.close();
    send("d");
    awaitEntries("d");
    rolledBack.close();

    sql.update("delete from escrow_inbox where consumer_group like 'name-1%'");
    AnnotationConfigApplicationContext third = start("name-1, name-2", "name-3");
    send("e");
    awaitEntries("e");
    EscrowListeners listeners = third.getBean(EscrowListeners.class);
    listeners.pause("name-3");
    assertThat(listeners.states())
        .filteredOn(ListenerState::paused)
        .singleElement()
        .asString()
        .contains("group=name-1", "(group name-3, continuing name-1)");
    third.close();
    assertThat(ledger()).containsExactlyInAnyOrder("a", "refund bad", "late", "b", "c", "d", "e");

    String idle = "escrowmq.client.listener.auto-startup=false";
    assertThatThrownBy(() -> start("", "replacing", idle))
        .hasStackTraceContaining("add replacedGroups = \"name-1\"");
    start("", "replacing", idle, "replaced=name-1");
  }
}
