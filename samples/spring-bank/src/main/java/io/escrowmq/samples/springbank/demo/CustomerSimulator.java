package io.escrowmq.samples.springbank.demo;

import io.escrowmq.samples.springbank.Transfer;
import io.escrowmq.samples.springbank.debit.Payments;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.ThreadLocalRandom;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;

/**
 * Simulates customers of the debit bank by making payments continuously. The demo adds this bean to
 * the application, which does not depend on it.
 */
@EnableScheduling
public class CustomerSimulator {

  /** The property that names a marker file. Payments stop when the file exists. */
  static final String CLOSED = "demo.closed";

  private static final List<String> PAYERS = List.of("Anna", "Ben", "Clara", "David");
  private static final List<String> PAYEES = List.of("Emma", "Felix", "Greta", "Hugo");
  private static final int MAX_CENTS = 20_00;

  private final Payments payments;
  private final Path closed;

  CustomerSimulator(Payments payments, @Value("${" + CLOSED + "}") Path closed) {
    this.payments = payments;
    this.closed = closed;
  }

  @Scheduled(fixedDelay = 10)
  void pay() {
    if (!Files.exists(closed)) {
      payments.pay(
          new Transfer(
              UUID.randomUUID().toString(),
              anyOf(PAYERS),
              anyOf(PAYEES),
              1 + ThreadLocalRandom.current().nextInt(MAX_CENTS)));
    }
  }

  private static String anyOf(List<String> names) {
    return names.get(ThreadLocalRandom.current().nextInt(names.size()));
  }
}
