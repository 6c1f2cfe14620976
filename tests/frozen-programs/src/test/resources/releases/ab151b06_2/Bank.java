package bank;

import io.escrowmq.spring.EscrowHandler;
import io.escrowmq.spring.EscrowListener;
import io.escrowmq.spring.EscrowTemplate;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.stereotype.Component;
import org.springframework.transaction.support.TransactionTemplate;
import payments.PaymentEvents;

/**
 * A second bank for the release ab151b06, with habits that 469a5174 broke. Its owner also starts it
 * with the address of another broker, and with the same database.
 */
@SpringBootApplication
public class Bank {
  /** The copies that the receiving team has made. */
  interface Events {
    record Paid(String to, long cents) {}

    record Refunded(String to, long cents) {}
  }

  record Rate(String id) {}

  @Autowired EscrowTemplate messages;
  @Autowired JdbcTemplate database;
  @Autowired TransactionTemplate transactions;

  static final Set<String> CACHE = ConcurrentHashMap.newKeySet();

  void pay(String to, long cents, Object event) {
    transactions.executeWithoutResult(status -> {
      book(to, -cents);
      messages.to("accounts-ab151b06-2").orderingKey("ann").send(event);
    });
  }

  void book(String payee, long cents) {
    database.update("insert into booking values (?, ?)", payee, cents);
  }

  @Component
  @EscrowListener(topic = "accounts-ab151b06-2", group = "accounts-ab151b06-2", ordered = true)
  static class Ledger {
    @Autowired Bank bank;

    @EscrowHandler
    void on(Events.Paid paid) {
      bank.book("paid/" + paid.to(), paid.cents());
    }

    @EscrowHandler
    void on(Events.Refunded refunded) {
      bank.book("refunded/" + refunded.to(), refunded.cents());
    }
  }

  /** Takes a new group at each start, to fill its cache from the oldest message. */
  @EscrowListener(topic = "rates-ab151b06-2", group = "${bank.cache-group}")
  void cache(Rate rate) {
    CACHE.add(rate.id());
  }

  List<Map<String, Object>> unbalanced() {
    return database.queryForList("select payee, sum(cents) from booking group by payee having sum(cents) <> 0");
  }

  int count(String rows) {
    return database.queryForObject("select count(*) from " + rows, Integer.class);
  }

  void await(String goal, BooleanSupplier reached) throws InterruptedException {
    for (int i = 0; !reached.getAsBoolean(); i++) {
      if (i == 1200) {
        throw new IllegalStateException("waited in vain for " + goal + "; unbalanced: " + unbalanced());
      }
      Thread.sleep(100);
    }
  }

  public static void main(String[] arguments) throws InterruptedException {
    try (var context = SpringApplication.run(Bank.class, arguments)) {
      Bank bank = context.getBean(Bank.class);
      int before = bank.count("booking");
      String rate = UUID.randomUUID().toString();
      bank.transactions.executeWithoutResult(status -> bank.messages.send("rates-ab151b06-2", new Rate(rate)));
      bank.pay("paid/bob", 10, new PaymentEvents.Paid("bob", 10, "rent"));
      bank.pay("refunded/bob", 11, new PaymentEvents.Refunded("bob", 11));
      // A duplicate would arrive before this payment, which has the same ordering key.
      bank.pay("paid/last", 1, new PaymentEvents.Paid("last", 1, "end"));
      bank.await("the credits", () -> bank.unbalanced().isEmpty());
      bank.await("the rate", () -> CACHE.contains(rate));
      bank.await("an empty outbox", () -> bank.count("escrow_outbox") == 0);
      if (bank.count("booking") - before != 6) {
        throw new IllegalStateException((bank.count("booking") - before) + " bookings were made");
      }
      System.out.println("recount ok");
    }
  }
}
