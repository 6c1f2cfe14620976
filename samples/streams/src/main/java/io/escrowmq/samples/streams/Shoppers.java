package io.escrowmq.samples.streams;

import io.escrowmq.light.ClientException;
import io.escrowmq.light.EscrowClient;
import io.escrowmq.light.Outgoing;
import io.escrowmq.light.Sent;
import io.escrowmq.samples.streams.FraudAlert.Customer;
import io.escrowmq.samples.streams.FraudAlert.Payment;
import io.escrowmq.streams.Format;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Simulates a thousand customers with two cards each, making fifty payments per second in total.
 * Each payment is stored once, and the payments of a card in time order, even across server
 * outages. Not thread-safe.
 */
public final class Shoppers {
  private static final Logger log = LoggerFactory.getLogger(Shoppers.class);
  private static final int CUSTOMERS = 1_000;
  private static final long PAYMENT_INTERVAL_MS = 20;
  private static final long PAUSE_MS = 100;
  private static final int MAX_BATCH_SIZE = 500;
  private static final Format<Payment> PAYMENTS = Format.json(Payment.class);

  private final EscrowClient client;

  /**
   * The time of the next payment. The first payment is a minute in the past, so that alerts appear
   * immediately.
   */
  private Instant next = Instant.now().truncatedTo(ChronoUnit.MILLIS).minusSeconds(60);

  public Shoppers(EscrowClient client) {
    this.client = client;
  }

  /** Sends the customer records, and returns them keyed by name. */
  public Map<String, Customer> register() throws InterruptedException {
    Map<String, Customer> customers =
        IntStream.range(0, CUSTOMERS)
            .boxed()
            .collect(Collectors.toMap(Shoppers::name, Shoppers::customer));
    Format<Customer> json = Format.json(Customer.class);
    send(
        customers.entrySet().stream()
            .map(it -> Outgoing.to("customers", json.encode(it.getValue())).orderedBy(it.getKey()))
            .toList());
    return customers;
  }

  private static String name(int customer) {
    return "customer-" + customer;
  }

  /** Creates a customer, with a phone number from a range that is reserved for fiction. */
  private static Customer customer(int number) {
    return new Customer(String.format(Locale.ROOT, "+44 7700 900%03d", number));
  }

  /** Sends the payments that are due, and returns them once they are stored. */
  public List<Payment> pay() throws InterruptedException {
    Thread.sleep(PAUSE_MS);
    List<Payment> payments = new ArrayList<>();
    while (next.isBefore(Instant.now()) && payments.size() < MAX_BATCH_SIZE) {
      int card = ThreadLocalRandom.current().nextInt(2 * CUSTOMERS);
      payments.add(new Payment("card-" + (1_000 + card), name(card / 2), next));
      next = next.plusMillis(PAYMENT_INTERVAL_MS);
    }
    send(payments.stream().map(Shoppers::message).toList());
    return payments;
  }

  private static Outgoing message(Payment payment) {
    return Outgoing.to("payments", PAYMENTS.encode(payment))
        .orderedBy(payment.card())
        .idempotencyKey(payment.card() + "-" + payment.at().toEpochMilli());
  }

  private void send(List<Outgoing> messages) throws InterruptedException {
    while (!trySend(messages)) {
      Thread.sleep(PAUSE_MS);
    }
  }

  private boolean trySend(List<Outgoing> messages) throws InterruptedException {
    try {
      for (CompletableFuture<Sent> one : client.sendEach(messages)) {
        one.get();
      }
      return true;
    } catch (ExecutionException e) {
      if (e.getCause() instanceof ClientException failure && isRetriable(failure.kind())) {
        log.warn("Sending again: {}", failure.getMessage());
        return false;
      }
      throw new IllegalStateException("the shoppers cannot send: " + e.getCause(), e);
    }
  }

  private static boolean isRetriable(ClientException.Kind kind) {
    return kind != ClientException.Kind.REFUSED && kind != ClientException.Kind.CONFLICT;
  }

  /** Sends payments until the program is stopped. The optional argument is the servers' address. */
  public static void main(String[] arguments) throws InterruptedException {
    String servers = arguments.length > 0 ? arguments[0] : "127.0.0.1:9876";
    try (EscrowClient client = EscrowClient.at(servers).start()) {
      Shoppers shoppers = new Shoppers(client);
      log.info("{} customers go shopping", shoppers.register().size());
      while (true) {
        shoppers.pay();
      }
    }
  }
}
