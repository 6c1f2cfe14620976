package io.escrowmq.samples.travel.agency;

import io.escrowmq.saga.Done;
import io.escrowmq.saga.Saga;
import io.escrowmq.samples.travel.Payment;
import io.escrowmq.samples.travel.Price;
import io.escrowmq.samples.travel.RoomOrder;
import io.escrowmq.samples.travel.SeatOrder;
import java.time.Duration;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.annotation.Bean;

/** The application that defines the steps of a trip. */
@SpringBootApplication(proxyBeanMethods = false)
public class Agency {
  @Bean
  Saga<Trip> travel() {
    return Saga.of("travel", Trip.class)
        .step("book-flight", trip -> new SeatOrder(trip.flight()))
        .step("book-hotel", trip -> new RoomOrder(trip.city()))
        .within(Duration.ofSeconds(10))
        .pivot("take-payment", (trip, done) -> new Payment(trip.card(), total(done)));
  }

  private static long total(Done done) {
    return done.get("book-flight", Price.class).cents()
        + done.get("book-hotel", Price.class).cents();
  }

  public static void main(String[] arguments) {
    new SpringApplicationBuilder(Agency.class)
        .properties("spring.config.name=agency")
        .run(arguments);
  }
}
