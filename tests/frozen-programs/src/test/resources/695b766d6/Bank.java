package bank;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escrowmq.spring.EscrowHandler;
import io.escrowmq.spring.EscrowListener;
import io.escrowmq.spring.EscrowTemplate;
import io.escrowmq.spring.OutgoingMessage;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.context.ApplicationEventPublisher;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.messaging.handler.annotation.Header;
import org.springframework.modulith.events.Externalized;
import org.springframework.stereotype.Component;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.event.TransactionalEventListener;
import org.springframework.transaction.support.TransactionTemplate;

/** A bank for the release 1.2.0, with its recommended defaults. Each payee stands for one habit. */
@SpringBootApplication
public class Bank {
  record Transfer(String from, @OutgoingMessage.Key String to, long cents, @OutgoingMessage.Key String memo) {}

  record Invoice(@OutgoingMessage.Key List<String> numbers, String to, long cents) {}

  record Credit(String to, long cents) {}

  record Deposit(String to, long cents) {}

  record Withdrawal(String to, long cents) {}

  record Event<T>(T content) {}

  @Externalized("transfers-120")
  public record Debited(String to, long cents) {}

  @Autowired EscrowTemplate messages;
  @Autowired JdbcTemplate database;
  @Autowired TransactionTemplate transactions;
  @Autowired ApplicationEventPublisher events;
  @Autowired Audit audit;

  void payAll() {
    pay("plain", 10, () -> messages.send("transfers-120", new Transfer("ann", "plain", 10, null)));
    pay("event", 11, () -> events.publishEvent(new Debited("event", 11)));
    pay("equal-events", 24, () -> {
      events.publishEvent(new Debited("equal-events", 12));
      events.publishEvent(new Debited("equal-events", 12));
    });
    pay("after-commit", 13, () -> events.publishEvent(new Transfer("ann", "after-commit", 13, "late")));
    pay("by-class", 14, () -> messages.send("accounts-120", new Deposit("by-class", 14)));
    pay("by-tag", 15, () -> messages.to("accounts-120").tag("Deposit").send("{\"to\":\"by-tag\",\"cents\":15}"));
    pay("by-name", 16, () -> messages.send("accounts-120", new Transfer("ann", "by-name", 16, null)));
    pay("own-topic/Credit", 17, () -> messages.to("routed-120").header("topic", "own-topic").send(new Credit("", 17)));
    pay("raw", 37, () -> {
      messages.send("files-120", ByteBuffer.wrap("18".getBytes(UTF_8)));
      messages.send("files-120", new StringBuilder("19"));
    });
    book("receipt", -20);
    messages.to("transfers-120").sendForReceipt(new Credit("receipt", 20)).place().orElseThrow();
    book("parallel", -6);
    List.of(1, 2, 3).parallelStream().forEach(cents -> messages.send("transfers-120", new Credit("parallel", cents)));
    pay("forwarded", 44, () -> messages.send("orders-120", new Credit("forwarded", 22)));
    pay("batch", 46, () -> {
      messages.send("bulk-120", new Credit("batch", 23));
      messages.send("bulk-120", new Credit("batch", 23));
    });
    pay("odd-header", 25, () -> messages.to("transfers-120").header("note", "cut \uD83D").send(new Credit("odd-header", 25)));
    pay("repeated-keys", 26, () -> messages.send("transfers-120", new Invoice(Arrays.asList("7", null, "7"), "repeated-keys", 26)));
    pay("delayed", 27, () -> messages.to("reminders-120").deliverAfter(Duration.ofMillis(200)).send(new Credit("delayed", 27)));
    pay("by-argument", 28, () -> {
      messages.send("events-120", new Event<>(new Deposit("by-argument", 30)));
      messages.send("events-120", new Event<>(new Withdrawal("by-argument", 2)));
    });
    transactions.executeWithoutResult(status -> {
      for (int i = 0; i < 12; i++) {
        book("nested-" + i, -29);
        messages.send("audited-120", new Credit("nested-" + i, 29));
      }
    });
    try {
      pay("invalid-topic", 21, () -> {
        try {
          messages.send("no such topic", new Credit("invalid-topic", 21));
        } catch (RuntimeException e) {
          System.out.println("not sent: " + e);
        }
      });
    } catch (RuntimeException e) {
      System.out.println("not paid: " + e);
    }
    transactions.executeWithoutResult(status -> {
      messages.send("transfers-120", new Transfer("ann", "rolled-back", 99, "never"));
      status.setRollbackOnly();
    });
  }

  void pay(String to, long cents, Runnable send) {
    transactions.executeWithoutResult(status -> {
      book(to, -cents);
      send.run();
    });
  }

  void book(String payee, long cents) {
    database.update("insert into booking values (?, ?)", payee, cents);
  }

  @TransactionalEventListener
  void afterCommit(Transfer transfer) {
    messages.send("transfers-120", transfer);
  }

  /** Reads fewer members than the sender writes, and the sender omits nulls. It never ran under its former name. */
  @Component
  @EscrowListener(topic = "transfers-120", group = "credits-120", formerGroups = "credit-120", ordered = true)
  static class Credits {
    @Autowired Bank bank;

    @EscrowHandler(isDefault = true)
    void credit(Credit credit) {
      bank.book(credit.to(), credit.cents());
    }
  }

  @EscrowListener(topic = "routed-120", group = "routed-120")
  void routed(Credit credit, @Header("topic") String sendersTopic, @Header("ESCROW_TYPE") String type) {
    book(sendersTopic + "/" + type, credit.cents());
  }

  @EscrowListener(topic = "files-120", group = "files-120", shareTransaction = true)
  void file(byte[] body) {
    book("raw", Long.parseLong(new String(body, UTF_8)));
  }

  /** Sends two equal messages, whose ids are derived from the incoming one. */
  @EscrowListener(topic = "orders-120", group = "orders-120")
  void forward(Credit credit) {
    messages.send("transfers-120", credit);
    messages.send("transfers-120", credit);
  }

  /** Sends, although checkpoints then allow only one message in each batch. */
  @EscrowListener(topic = "bulk-120", group = "bulk-120", batch = 10)
  void forwardAll(List<Credit> credits) {
    credits.forEach(credit -> messages.send("transfers-120", credit));
  }

  @EscrowListener(topic = "reminders-120", group = "reminders-120")
  void remind(Credit credit) {
    messages.send("transfers-120", credit);
  }

  /** Takes a new group at each start, and forgets to turn its inbox off. */
  @EscrowListener(topic = "reminders-120", group = "cache-120-${random.uuid}")
  void evict(Credit credit) {
    System.out.println("evicted " + credit.to());
  }

  /** Each call needs two connections, and there are more calls than the pool has connections. */
  @EscrowListener(topic = "audited-120", group = "audited-120", concurrency = 12)
  void creditAudited(Credit credit) {
    book(credit.to(), credit.cents());
    audit.record();
  }

  @Component
  static class Audit {
    @Autowired JdbcTemplate database;

    /** Books no money, because a repeated call adds a second row. */
    @Transactional(propagation = Propagation.REQUIRES_NEW)
    public void record() {
      database.update("insert into booking values ('audit', 0)");
    }
  }

  @Component
  @EscrowListener(topic = "events-120", group = "events-120", ordered = true)
  static class Statement {
    @Autowired Bank bank;

    @EscrowHandler
    void deposit(Event<Deposit> event) {
      bank.book(event.content().to(), event.content().cents());
    }

    @EscrowHandler
    void withdraw(Event<Withdrawal> event) {
      bank.book(event.content().to(), -event.content().cents());
    }
  }

  @Component
  @EscrowListener(topic = "accounts-120", group = "accounts-120", ordered = true)
  static class Ledger {
    @Autowired Bank bank;

    @EscrowHandler
    void on(Deposit deposit) {
      bank.book(deposit.to(), deposit.cents());
    }

    @EscrowHandler(types = "Transfer")
    void on(Credit credit) {
      bank.book(credit.to(), credit.cents());
    }
  }

  List<Map<String, Object>> unbalanced() {
    return database.queryForList("select payee, sum(cents) from booking group by payee having sum(cents) <> 0");
  }

  int debits() {
    return database.queryForObject("select count(*) from booking where cents < 0", Integer.class);
  }

  int audits() {
    return database.queryForObject("select count(*) from booking where payee = 'audit'", Integer.class);
  }

  void awaitCredits() throws InterruptedException {
    for (int i = 0; !unbalanced().isEmpty(); i++) {
      if (i == 1200) {
        throw new IllegalStateException("debits and credits differ: " + unbalanced());
      }
      Thread.sleep(100);
    }
  }

  public static void main(String[] arguments) throws InterruptedException {
    try (var context = SpringApplication.run(Bank.class, arguments)) {
      Bank bank = context.getBean(Bank.class);
      int before = bank.debits();
      int auditsBefore = bank.audits();
      bank.payAll();
      bank.awaitCredits();
      // The topic has one queue, so its duplicates arrive before this transfer.
      bank.pay("last", 1, () -> bank.messages.send("transfers-120", new Transfer("ann", "last", 1, "end")));
      bank.awaitCredits();
      if (bank.debits() - before != 31) {
        throw new IllegalStateException((bank.debits() - before) + " debits were committed");
      }
      if (bank.audits() - auditsBefore < 12) {
        throw new IllegalStateException((bank.audits() - auditsBefore) + " credits were audited");
      }
      System.out.println("recount ok");
    }
  }
}
