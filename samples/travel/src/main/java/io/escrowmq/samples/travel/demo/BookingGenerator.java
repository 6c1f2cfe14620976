package io.escrowmq.samples.travel.demo;

import io.escrowmq.samples.travel.agency.Trip;
import io.escrowmq.samples.travel.agency.Trips;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.UUID;
import java.util.concurrent.ThreadLocalRandom;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.context.annotation.Configuration;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;

/**
 * Simulates customers inside the agency's process: books ten trips per second until a marker file
 * exists.
 */
@EnableScheduling
@Configuration(proxyBeanMethods = false)
class BookingGenerator {
  private final Trips trips;
  private final Path closing;

  BookingGenerator(Trips trips, @Value("${demo.closing}") String closing) {
    this.trips = trips;
    this.closing = Path.of(closing);
  }

  @Scheduled(fixedDelay = 100)
  void book() {
    if (!Files.exists(closing)) {
      trips.book(
          new Trip(
              "t-" + UUID.randomUUID().toString().substring(24),
              mostly("EM7", "EM9"),
              mostly("Oslo", "Bergen"),
              mostly("gold", "student")));
    }
  }

  private static String mostly(String plenty, String scarce) {
    return ThreadLocalRandom.current().nextInt(8) == 0 ? scarce : plenty;
  }
}
