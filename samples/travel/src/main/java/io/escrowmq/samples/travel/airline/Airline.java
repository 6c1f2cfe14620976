package io.escrowmq.samples.travel.airline;

import io.escrowmq.saga.StepRefused;
import io.escrowmq.samples.travel.Price;
import io.escrowmq.samples.travel.SeatOrder;
import io.escrowmq.spring.SagaStep;
import io.escrowmq.spring.Undo;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.jdbc.core.simple.JdbcClient;

/** Books seats, and releases them when a saga is undone. */
@SpringBootApplication(proxyBeanMethods = false)
public class Airline {
  private final JdbcClient database;

  Airline(JdbcClient database) {
    this.database = database;
  }

  @SagaStep("book-flight")
  Price take(SeatOrder order) {
    String take = "update flight set free = free - 1 where id = ? and free > 0";
    if (database.sql(take).params(order.flight()).update() == 0) {
      throw new StepRefused("the flight is full");
    }
    String price = "select cents from flight where id = ?";
    return new Price(database.sql(price).params(order.flight()).query(Long.class).single());
  }

  @Undo("book-flight")
  void giveBack(SeatOrder order) {
    database.sql("update flight set free = free + 1 where id = ?").params(order.flight()).update();
  }

  public static void main(String[] arguments) {
    new SpringApplicationBuilder(Airline.class)
        .properties("spring.config.name=airline")
        .run(arguments);
  }
}
