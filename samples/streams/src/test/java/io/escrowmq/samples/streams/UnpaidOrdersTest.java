package io.escrowmq.samples.streams;

import static io.escrowmq.streams.Format.text;
import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.samples.streams.UnpaidOrders.OrderEvent;
import io.escrowmq.streams.TestStreams;
import java.time.Duration;
import org.junit.jupiter.api.Test;

class UnpaidOrdersTest {
  private final TestStreams streams = TestStreams.of(UnpaidOrders.topology());

  private void send(String order, boolean paid) {
    streams.send("order-events", order, new OrderEvent(order, paid, streams.now()));
  }

  @Test
  void ordersWithoutAPaymentInTimeAreNamedOnce() {
    send("in-time", false);
    send("too-late", false);
    send("never", false);
    streams.advance(Duration.ofSeconds(599));
    send("in-time", true);
    assertThat(streams.read("unpaid-orders", text())).isEmpty();

    streams.crash();
    streams.advance(Duration.ofSeconds(2));
    send("too-late", true);
    streams.advance(Duration.ofHours(1));

    assertThat(streams.read("unpaid-orders", text()))
        .containsExactlyInAnyOrder("too-late", "never");
  }
}
