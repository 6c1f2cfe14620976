package io.escrowmq.samples.travel.payments;

import io.escrowmq.saga.StepRefused;
import io.escrowmq.samples.travel.Payment;
import io.escrowmq.spring.SagaStep;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.jdbc.core.simple.JdbcClient;

/** Charges cards. This step is the pivot: once a card is charged, the trip is final. */
@SpringBootApplication(proxyBeanMethods = false)
public class Payments {
  private final JdbcClient database;

  Payments(JdbcClient database) {
    this.database = database;
  }

  @SagaStep(value = "take-payment", undo = SagaStep.Undoing.IMPOSSIBLE)
  void charge(Payment payment) {
    String charge = "update card set spent = spent + ? where id = ? and spent + ? <= credit";
    if (database.sql(charge).params(payment.cents(), payment.card(), payment.cents()).update()
        == 0) {
      throw new StepRefused("the card is declined");
    }
  }

  public static void main(String[] arguments) {
    new SpringApplicationBuilder(Payments.class)
        .properties("spring.config.name=payments")
        .run(arguments);
  }
}
