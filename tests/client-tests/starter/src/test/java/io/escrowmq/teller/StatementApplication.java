package io.escrowmq.teller;

import io.escrowmq.spring.EscrowListener;
import io.escrowmq.spring.EscrowTemplate;
import io.escrowmq.spring.IncomingMessage;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ThreadLocalRandom;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.annotation.Transactional;

/**
 * Sends the numbered entries of accounts, and adds received entries to the accounts' statements.
 * This class is no component, so that {@link BankApplication} does not find it.
 */
@EnableAutoConfiguration
public class StatementApplication {
  static final String TOPIC = "entries";
  static final String GROUP = "statements";
  static final int ACCOUNTS = 40;
  static final List<String> TABLES =
      List.of(
          "create table sending as select true as enabled",
          "create table accounts as select generate_series(1, "
              + ACCOUNTS
              + ") as id, 0 as entries",
          "create table poisoned (account int, entry int)",
          "create sequence hung_calls",
          "create table statements (id bigserial, account int, entry int)");

  private static final int POISON_RARITY = 100;
  private static final int HANG_RARITY = 150;
  private static final Duration SEND_INTERVAL = Duration.ofMillis(60);

  private final EscrowTemplate messages;
  private final JdbcTemplate sql;

  /** An account's entry. The numbers of an account count from 1. */
  public record Entry(int account, int number, boolean hangs) {}

  StatementApplication(EscrowTemplate messages, JdbcTemplate sql) {
    this.messages = messages;
    this.sql = sql;
  }

  /** Sends an account's next entry. Returns false once the test has ended the sending. */
  @Transactional
  public boolean send() {
    if (sql.queryForList("select enabled from sending where enabled for share").isEmpty()) {
      return false;
    }
    ThreadLocalRandom random = ThreadLocalRandom.current();
    int account = 1 + random.nextInt(ACCOUNTS);
    int number =
        sql.queryForObject(
            "update accounts set entries = entries + 1 where id = ? returning entries",
            Integer.class,
            account);
    if (random.nextInt(POISON_RARITY) == 0) {
      sql.update("insert into poisoned values (?, ?)", account, number);
    }
    messages
        .to(TOPIC)
        .orderingKey("account-" + account)
        .send(new Entry(account, number, random.nextInt(HANG_RARITY) == 0));
    return true;
  }

  @EscrowListener(
      topic = TOPIC,
      group = GROUP,
      attempts = 4,
      keyWaits = true,
      backOff = "1s",
      timeout = "3s")
  public void add(Entry entry, IncomingMessage message) throws InterruptedException {
    Object[] values = {entry.account(), entry.number()};
    sql.update("insert into statements (account, entry) values (?, ?)", values);
    if (!sql.queryForList("select 1 from poisoned where account = ? and entry = ?", values)
        .isEmpty()) {
      throw new IllegalStateException(entry + " is poisoned");
    }
    if (entry.hangs() && message.attempt() == 1) {
      sql.execute("select nextval('hung_calls')"); // a rollback does not undo this count
      new CountDownLatch(1).await();
    }
  }

  public static void main(String[] arguments) throws IOException, InterruptedException {
    StatementApplication application =
        SpringApplication.run(StatementApplication.class, arguments)
            .getBean(StatementApplication.class);
    while (application.send()) {
      Thread.sleep(SEND_INTERVAL);
    }
    System.in.read(); // the listener runs until the test's JVM ends
    System.exit(0);
  }
}
