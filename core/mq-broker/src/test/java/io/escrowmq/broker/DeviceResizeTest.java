package io.escrowmq.broker;

import static io.escrowmq.broker.BrokerFixture.get;
import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.DeviceSend;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.protocol.security.Caller;
import io.escrowmq.spi.storage.Bytes;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** A device publishes at each write of a resize. */
final class DeviceResizeTest {

  private static final String TOPIC = "meters";

  @AutoClose private final BrokerFixture fixture = BrokerFixture.withDefaults();

  /** Readers would take a message in a new queue for one from before the resize. */
  @Test
  void noMessageEntersTheNewQueuesBeforeTheEndsOfTheFormerOnesAreStored() {
    fixture.topic(TOPIC, 1);
    fixture.pass(Duration.ofSeconds(2));
    List<String> outcomes = new ArrayList<>();
    AtomicBoolean publishing = new AtomicBoolean();
    fixture.storage.meanwhile(() -> {
      if (isSwitching() && publishing.compareAndSet(false, true)) {
        outcomes.add(publish());
        publishing.set(false);
      }
    });

    fixture.topic(TOPIC, 4);

    assertThat(outcomes).containsOnly(ErrorCode.OVERLOADED.name());
    assertThat(publish()).isEqualTo("stored");
  }

  private boolean isSwitching() {
    return fixture.broker.topics().configured(TOPIC).orElseThrow().writeQueues() == 4
        && fixture.storage.tables().get("topic-layouts", Bytes.utf8(TOPIC)).isEmpty();
  }

  private String publish() {
    try {
      DeviceSend send = new DeviceSend(Requests.to(TOPIC).build(), false, List.of());
      get(fixture.broker.devices().publish(Caller.NOBODY, send));
      return "stored";
    } catch (BrokerException e) {
      return e.code().name();
    }
  }
}
