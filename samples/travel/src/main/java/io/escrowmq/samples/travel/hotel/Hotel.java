package io.escrowmq.samples.travel.hotel;

import io.escrowmq.saga.StepRefused;
import io.escrowmq.samples.travel.Price;
import io.escrowmq.samples.travel.RoomOrder;
import io.escrowmq.spring.SagaStep;
import io.escrowmq.spring.Undo;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.jdbc.core.simple.JdbcClient;

/** Books rooms, and releases them when a saga is undone. */
@SpringBootApplication(proxyBeanMethods = false)
public class Hotel {
  private final JdbcClient database;

  Hotel(JdbcClient database) {
    this.database = database;
  }

  @SagaStep("book-hotel")
  Price take(RoomOrder order) {
    String take = "update hotel set free = free - 1 where city = ? and free > 0";
    if (database.sql(take).params(order.city()).update() == 0) {
      throw new StepRefused("the hotel is full");
    }
    String price = "select cents from hotel where city = ?";
    return new Price(database.sql(price).params(order.city()).query(Long.class).single());
  }

  @Undo("book-hotel")
  void giveBack(RoomOrder order) {
    database.sql("update hotel set free = free + 1 where city = ?").params(order.city()).update();
  }

  public static void main(String[] arguments) {
    new SpringApplicationBuilder(Hotel.class).properties("spring.config.name=hotel").run(arguments);
  }
}
