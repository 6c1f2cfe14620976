package bank;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escrowmq.spring.EscrowHandler;
import io.escrowmq.spring.EscrowListener;
import io.escrowmq.spring.EscrowTemplate;
import java.nio.ByteBuffer;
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
import org.springframework.transaction.event.TransactionalEventListener;
import org.springframework.transaction.support.TransactionTemplate;

/** A bank for the release 469a5174, in the mode outbox and with both repairs. Each payee stands for one habit. */
@SpringBootApplication
public class Bank {
  record Transfer(String from, String to, long cents, String memo) {}

  record Credit(String to, long cents) {}

  record Deposit(String to, long cents) {}

  @Externalized("transfers-469a5174")
  public record Debited(String to, long cents) {}

  @Autowired EscrowTemplate messages;
  @Autowired JdbcTemplate database;
  @Autowired TransactionTemplate transactions;
  @Autowired ApplicationEventPublisher events;

  void payAll() {
    pay("plain", 10, () -> messages.send("transfers-469a5174", new Transfer("ann", "plain", 10, null)));
    pay("event", 11, () -> events.publishEvent(new Debited("event", 11)));
    pay("equal-events", 24, () -> {
      events.publishEvent(new Debited("equal-events", 12));
      events.publishEvent(new Debited("equal-events", 12));
    });
    pay("after-commit", 13, () -> events.publishEvent(new Transfer("ann", "after-commit", 13, "late")));
    pay("by-class", 14, () -> messages.send("accounts-469a5174", new Deposit("by-class", 14)));
    pay("by-tag", 15, () -> messages.to("accounts-469a5174").tag("Deposit").send("{\"to\":\"by-tag\",\"cents\":15}"));
    pay("by-name", 16, () -> messages.send("accounts-469a5174", new Transfer("ann", "by-name", 16, null)));
    pay("own-topic/Credit", 17, () -> messages.to("routed-469a5174").header("topic", "own-topic").send(new Credit("", 17)));
    pay("raw", 37, () -> {
      messages.send("files-469a5174", ByteBuffer.wrap("18".getBytes(UTF_8)));
      messages.send("files-469a5174", new StringBuilder("19"));
    });
    book("receipt", -20);
    messages.to("transfers-469a5174").sendForReceipt(new Credit("receipt", 20)).place().orElseThrow();
    book("parallel", -6);
    List.of(1, 2, 3).parallelStream().forEach(cents -> messages.send("transfers-469a5174", new Credit("parallel", cents)));
    pay("forwarded", 44, () -> messages.send("orders-469a5174", new Credit("forwarded", 22)));
    pay("batch", 46, () -> {
      messages.send("bulk-469a5174", new Credit("batch", 23));
      messages.send("bulk-469a5174", new Credit("batch", 23));
    });
    pay("odd-header", 25, () -> messages.to("transfers-469a5174").header("note", "cut \uD83D").send(new Credit("odd-header", 25)));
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
      messages.send("transfers-469a5174", new Transfer("ann", "rolled-back", 99, "never"));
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
    messages.send("transfers-469a5174", transfer);
  }

  /** Reads fewer members than the sender writes, and the sender omits nulls. */
  @EscrowListener(topic = "transfers-469a5174", group = "credit-469a5174", ordered = true)
  void credit(Credit credit) {
    book(credit.to(), credit.cents());
  }

  @EscrowListener(topic = "routed-469a5174", group = "routed-469a5174")
  void routed(Credit credit, @Header("topic") String sendersTopic, @Header("ESCROW_TYPE") String type) {
    book(sendersTopic + "/" + type, credit.cents());
  }

  @EscrowListener(topic = "files-469a5174", group = "files-469a5174", shareTransaction = true)
  void file(byte[] body) {
    book("raw", Long.parseLong(new String(body, UTF_8)));
  }

  /** Sends two equal messages, whose ids are derived from the incoming one. */
  @EscrowListener(topic = "orders-469a5174", group = "orders-469a5174")
  void forward(Credit credit) {
    messages.send("transfers-469a5174", credit);
    messages.send("transfers-469a5174", credit);
  }

  /** Sends, although checkpoints then allow only one message in each batch. */
  @EscrowListener(topic = "bulk-469a5174", group = "bulk-469a5174", batch = 10)
  void forwardAll(List<Credit> credits) {
    credits.forEach(credit -> messages.send("transfers-469a5174", credit));
  }

  @Component
  @EscrowListener(topic = "accounts-469a5174", group = "accounts-469a5174", ordered = true)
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
      bank.payAll();
      bank.awaitCredits();
      // The topic has one queue, so a duplicate arrives before this transfer.
      bank.pay("last", 1, () -> bank.messages.send("transfers-469a5174", new Transfer("ann", "last", 1, "end")));
      bank.awaitCredits();
      if (bank.debits() - before != 15) {
        throw new IllegalStateException((bank.debits() - before) + " payments were committed");
      }
      System.out.println("recount ok");
    }
  }
}
