package io.escrowmq.samples.streams;

import static io.escrowmq.streams.Format.json;
import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.samples.streams.FraudAlert.Alert;
import io.escrowmq.samples.streams.FraudAlert.Customer;
import io.escrowmq.samples.streams.FraudAlert.Payment;
import io.escrowmq.streams.TestStreams;
import java.time.Duration;
import org.junit.jupiter.api.Test;

/** Tests the fraud alert topology, without a server. */
class FraudAlertTest {
  @Test
  void theFourthPaymentWithinAMinuteRaisesOneAlert() {
    TestStreams streams = TestStreams.of(new FraudAlert().alerts());
    streams.send("customers", "ann", new Customer("555-0100"));
    for (int i = 0; i < 4; i++) {
      streams.advance(Duration.ofSeconds(10));
      streams.send("payments", new Payment("visa", "ann", streams.now()));
      streams.crash();
    }
    assertThat(streams.read("alerts", json(Alert.class)))
        .containsExactly(new Alert("555-0100", "visa", streams.now(), 4));
  }

  @Test
  void paymentsThatAreFurtherApartOrOfOtherCardsRaiseNone() {
    TestStreams streams = TestStreams.of(new FraudAlert().alerts());
    streams.send("customers", "ann", new Customer("555-0100"));
    for (int i = 0; i < 6; i++) {
      streams.advance(Duration.ofSeconds(20));
      streams.send("payments", new Payment("visa", "ann", streams.now()));
      streams.send("payments", new Payment("amex", "ann", streams.now()));
    }
    assertThat(streams.read("alerts", json(Alert.class))).isEmpty();
  }

  @Test
  void anAlertGoesToTheNewestPhone() {
    TestStreams streams = TestStreams.of(new FraudAlert().alerts());
    streams.send("customers", "ann", new Customer("555-0100"));
    streams.send("customers", "ann", new Customer("555-0199"));
    for (int i = 0; i < 4; i++) {
      streams.advance(Duration.ofSeconds(1));
      streams.send("payments", new Payment("visa", "ann", streams.now()));
    }
    assertThat(streams.read("alerts", json(Alert.class)))
        .extracting(Alert::phone)
        .containsExactly("555-0199");
  }
}
