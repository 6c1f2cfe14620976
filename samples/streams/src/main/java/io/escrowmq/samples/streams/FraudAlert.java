package io.escrowmq.samples.streams;

import static io.escrowmq.streams.Format.json;
import static io.escrowmq.streams.Format.text;

import io.escrowmq.streams.Table;
import io.escrowmq.streams.Topology;
import io.escrowmq.streams.Windows;
import java.time.Duration;
import java.time.Instant;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.SpringBootConfiguration;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.context.annotation.Bean;

/** Warns a customer whose card pays more than three times within a minute. */
@SpringBootConfiguration(proxyBeanMethods = false)
@EnableAutoConfiguration
public class FraudAlert {
  public record Payment(String card, String customer, Instant at) {}

  public record Customer(String phone) {}

  public record Alert(String phone, String card, Instant at, int payments) {}

  /** The payments of a card within a minute; {@code at} is the time of the last. */
  record Burst(String card, String customer, Instant at, int payments) {
    static final Burst NONE = new Burst("", "", Instant.EPOCH, 0);

    Burst add(Payment payment) {
      return new Burst(payment.card(), payment.customer(), payment.at(), payments + 1);
    }

    Alert alert(Customer owner) {
      return new Alert(owner.phone(), card, at, payments);
    }
  }

  @Bean
  public Topology alerts() {
    Topology topology = Topology.of("fraud-alert");
    Table<String, Customer> customers = topology.table("customers", text(), json(Customer.class));
    topology.stream("payments", json(Payment.class))
        .timestamps(Payment::at)
        .keyBy("by-card", Payment::card, text())
        .window(Windows.trailing(Duration.ofMinutes(1)).grace(Duration.ofMinutes(10)))
        .aggregate("bursts", Burst.NONE, Burst::add, json(Burst.class))
        .changes()
        .filter(burst -> burst.payments() > 3)
        .keyBy("by-customer", Burst::customer, text())
        .join(customers, Burst::alert, json(Alert.class))
        .to("alerts");
    return topology;
  }

  public static void main(String[] arguments) {
    SpringApplication.run(FraudAlert.class, arguments);
  }
}
