package bank;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escrowmq.spring.EscrowListener;
import io.escrowmq.spring.EscrowTemplate;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.context.ApplicationEventPublisher;
import org.springframework.context.event.EventListener;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.messaging.handler.annotation.Header;
import org.springframework.messaging.support.MessageBuilder;
import org.springframework.modulith.events.Externalized;
import org.springframework.transaction.event.TransactionalEventListener;
import org.springframework.transaction.support.TransactionTemplate;

/** A bank for the release 38ff35ae, in the default mode. Each payee stands for one habit. */
@SpringBootApplication
public class Bank {
  record Transfer(String from, String to, long cents, String memo) {}

  record Credit(String to, long cents, String memo) {}

  @Externalized("transfers-38ff35ae")
  public record Debited(String to, long cents) {}

  @Autowired EscrowTemplate messages;
  @Autowired JdbcTemplate database;
  @Autowired TransactionTemplate transactions;
  @Autowired ApplicationEventPublisher events;

  void payAll() {
    pay("plain", 10, () -> messages.send("transfers-38ff35ae", new Transfer("ann", "plain", 10, "rent")));
    pay("no-memo", 11, () -> messages.send("transfers-38ff35ae", new Transfer("ann", "no-memo", 11, null)));
    pay("empty-key", 12, () -> messages.to("transfers-38ff35ae").orderingKey("").send(new Credit("empty-key", 12, "")));
    pay("map", 13, () -> messages.send("transfers-38ff35ae", Map.of("to", "map", "cents", "13", "channel", "web")));
    pay("event", 14, () -> events.publishEvent(new Debited("event", 14)));
    pay("after-commit", 15, () -> events.publishEvent(new Transfer("ann", "after-commit", 15, "late")));
    pay("list-header", 16, () -> sendOrLog(
        MessageBuilder.withPayload(new Credit("list-header", 16, "")).setHeader("roles", List.of("a", "b")).build()));
    String cut = "thanks \uD83D\uDE00".substring(0, 8);
    pay("cut-emoji", 17, () -> sendOrLog("{\"to\":\"cut-emoji\",\"cents\":17,\"memo\":\"" + cut + "\"}"));
    pay("timestamp", 18, () ->
        messages.to("stamped-38ff35ae").header("timestamp", "2026-01-15T12:00:00Z").send(new Credit("timestamp", 18, "")));
    pay("buffer", 19, () -> messages.send("files-38ff35ae", ByteBuffer.wrap("19".getBytes(UTF_8))));
    book("no-transaction", -20);
    messages.send("transfers-38ff35ae", new Credit("no-transaction", 20, null));
    transactions.executeWithoutResult(status -> {
      messages.send("transfers-38ff35ae", new Transfer("ann", "rolled-back", 99, "never"));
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
    messages.send("transfers-38ff35ae", transfer);
  }

  /** Reads fewer members than the sender writes, and the sender omits nulls. */
  @EscrowListener(topic = "transfers-38ff35ae", group = "credit-38ff35ae", ordered = true)
  void credit(Credit credit) {
    book(credit.to(), credit.cents());
  }

  void sendOrLog(Object payload) {
    try {
      messages.send("transfers-38ff35ae", payload);
    } catch (RuntimeException e) {
      e.printStackTrace();
    }
  }

  @EventListener
  void forward(Debited event) {
    messages.send(Debited.class.getAnnotation(Externalized.class).value(), event);
  }

  @EscrowListener(topic = "stamped-38ff35ae", group = "stamped-38ff35ae")
  void stamped(Credit credit, @Header("timestamp") long timestamp, @Header("attempt") int attempt) {
    book(credit.to(), credit.cents());
  }

  @EscrowListener(topic = "files-38ff35ae", group = "files-38ff35ae")
  void file(ByteBuffer body) {
    book("buffer", Long.parseLong(UTF_8.decode(body).toString()));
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
      bank.pay("last", 1, () -> bank.messages.send("transfers-38ff35ae", new Transfer("ann", "last", 1, "end")));
      bank.awaitCredits();
      if (bank.debits() - before != 12) {
        throw new IllegalStateException((bank.debits() - before) + " payments were committed");
      }
      System.out.println("recount ok");
    }
  }
}
