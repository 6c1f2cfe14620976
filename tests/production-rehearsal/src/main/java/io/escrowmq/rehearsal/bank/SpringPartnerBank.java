package io.escrowmq.rehearsal.bank;

import io.escrowmq.saga.Saga;
import io.escrowmq.saga.SagaEnd;
import io.escrowmq.saga.StepRefused;
import io.escrowmq.samples.springbank.Transfer;
import io.escrowmq.spring.EscrowListener;
import io.escrowmq.spring.EscrowTemplate;
import io.escrowmq.spring.SagaStep;
import io.escrowmq.spring.Sagas;
import io.escrowmq.spring.Undo;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.transaction.support.TransactionTemplate;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** The counterpart of the Python and Node.js samples, with the same tables, messages and input. */
@EnableAutoConfiguration
public class SpringPartnerBank {
  private static final JsonMapper JSON = new JsonMapper();
  private static final String STEP = "spring-bank-booking";
  private static final String ENDED = "spring-bank-payment-ended";

  private final JdbcClient database;
  private final EscrowTemplate messages;
  private final Sagas sagas;
  private final Saga<Bookings> payment;

  /** The command of a step. Negative cents are a withdrawal. */
  public record Booking(String id, String owner, long cents) {}

  /** The input of the saga. */
  public record Bookings(Booking spring, Booking python, Booking node) {}

  SpringPartnerBank(
      JdbcClient database, EscrowTemplate messages, Sagas sagas, Saga<Bookings> payment) {
    this.database = database;
    this.messages = messages;
    this.sagas = sagas;
    this.payment = payment;
  }

  @Bean
  static Saga<Bookings> payment() {
    return Saga.of("spring-bank-payment", Bookings.class)
        .step(STEP, bookings -> bookings.spring())
        .step("python-bank-booking", bookings -> bookings.python())
        .step("node-bank-booking", bookings -> bookings.node());
  }

  @EscrowListener(topic = "spring-bank-transfers", group = "spring-bank", ordered = true)
  void credit(Transfer transfer) {
    enter("credit", transfer.id(), transfer.to(), transfer.cents());
  }

  @SagaStep(STEP)
  void book(Booking booking) {
    enter("do", booking.id(), booking.owner(), booking.cents());
  }

  @Undo(STEP)
  void reverse(Booking booking) {
    enter("undo", booking.id(), booking.owner(), -booking.cents());
  }

  @EscrowListener(topic = ENDED, group = ENDED)
  void recordOutcome(SagaEnd end) {
    database
        .sql("insert into outcome (id, complete) values (?, ?)")
        .params(end.key(), end.complete())
        .update();
  }

  private void enter(String kind, String id, String owner, long cents) {
    long balance =
        database
            .sql("select cents from account where owner = ? for update")
            .param(owner)
            .query(Long.class)
            .optional()
            .orElseThrow(() -> new StepRefused(owner + " has no account"));
    database
        .sql("update account set cents = ? where owner = ?")
        .params(balance + cents, owner)
        .update();
    database
        .sql("insert into entry (id, kind, owner, cents) values (?, ?, ?, ?)")
        .params(id, kind, owner, cents)
        .update();
  }

  void takeOrder(JsonNode order) {
    if (order.has("steps")) {
      Bookings bookings = new Bookings(command(order, 0), command(order, 1), command(order, 2));
      sagas.start(payment, order.required("id").asString(), bookings);
    } else {
      Transfer transfer = JSON.treeToValue(order, Transfer.class);
      enter("debit", transfer.id(), transfer.from(), -transfer.cents());
      messages.to(order.required("topic").asString()).orderingKey(transfer.from()).send(transfer);
    }
  }

  private static Booking command(JsonNode order, int step) {
    return JSON.treeToValue(order.requiredAt("/steps/" + step + "/command"), Booking.class);
  }

  public static void main(String[] arguments) {
    try (ConfigurableApplicationContext context =
        new SpringApplicationBuilder(SpringPartnerBank.class)
            .properties("spring.application.name=spring-bank", "logging.level.root=info")
            .run(arguments)) {
      SpringPartnerBank bank = context.getBean(SpringPartnerBank.class);
      TransactionTemplate transactions = context.getBean(TransactionTemplate.class);
      IO.println("ready");
      for (String line = IO.readln(); line != null; line = IO.readln()) {
        JsonNode order = JSON.readTree(line);
        transactions.executeWithoutResult(_ -> bank.takeOrder(order));
        IO.println("accepted " + order.required("id").asString());
      }
    }
  }
}
