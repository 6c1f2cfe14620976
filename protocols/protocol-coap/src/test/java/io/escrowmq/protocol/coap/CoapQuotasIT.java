package io.escrowmq.protocol.coap;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.withinPercentage;

import io.escrowmq.spi.protocol.quotas.QuotaEntity;
import io.escrowmq.spi.protocol.quotas.QuotaKind;
import io.escrowmq.spi.protocol.quotas.QuotaLimits;
import io.escrowmq.spi.protocol.testkit.SteadyRate;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import org.eclipse.californium.core.coap.CoAP;
import org.eclipse.californium.core.coap.Response;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Quotas as a CoAP client experiences them. */
final class CoapQuotasIT {

  private final CoapFixture server = new CoapFixture(false);

  @AfterEach
  void close() throws Exception {
    server.close();
  }

  @Test
  void aRequestFarBeyondTheQuotaGetsTooManyRequests() throws IOException {
    limit(Map.of(QuotaKind.BYTES_IN, 1L, QuotaKind.BYTES_OUT, 1L));
    Sensor sensor = server.sensor();
    assertThat(sensor.ask(CoAP.Code.PUT, "t/meters/7", "x".repeat(500)).getCode())
        .isEqualTo(CoAP.ResponseCode.CHANGED);
    assertThat(sensor.ask(CoAP.Code.GET, "t/meters/7", "").getCode())
        .isEqualTo(CoAP.ResponseCode.CONTENT);

    assertThat(
            List.of(
                sensor.ask(CoAP.Code.POST, "t/meters/7", "x"),
                sensor.ask(CoAP.Code.GET, "t/meters/7", "")))
        .allSatisfy(refusal -> {
          assertThat(refusal.getCode()).isEqualTo(CoAP.ResponseCode.TOO_MANY_REQUESTS);
          assertThat(refusal.getOptions().hasMaxAge()).isTrue();
          assertThat(refusal.getPayloadString()).contains("quota");
        });
    assertThat(server.stored("meters")).hasSize(1);
  }

  @Test
  @Tag("campaign")
  void aQuotaIsKeptWithinFivePercent() throws IOException {
    limit(Map.of(QuotaKind.MESSAGES_IN, 50L, QuotaKind.MESSAGES_OUT, 40L));
    Sensor sensor = server.sensor();
    SteadyRate sent = new SteadyRate(150, 1_500);
    while (!sent.isComplete()) {
      assertThat(sensor.ask(CoAP.Code.POST, "t/meters/7", "x").getCode())
          .isEqualTo(CoAP.ResponseCode.CHANGED);
      sent.count();
    }
    SteadyRate received = new SteadyRate(120, 1_200);
    while (!received.isComplete()) {
      Response message = sensor.ask(CoAP.Code.POST, "g/readers/meters?wait=10", "");
      assertThat(sensor.acknowledge(message).getCode()).isEqualTo(CoAP.ResponseCode.DELETED);
      received.count();
    }
    System.out.printf(
        "coap: %.1f in and %.1f out per second with quotas of 50 and 40%n",
        sent.perSecond(), received.perSecond());
    assertThat(sent.perSecond()).isCloseTo(50, withinPercentage(5));
    assertThat(received.perSecond()).isCloseTo(40, withinPercentage(5));
  }

  private void limit(Map<QuotaKind, Long> limits) {
    server.broker.operations().quotas().put(QuotaEntity.topic("meters"), new QuotaLimits(limits));
  }
}
