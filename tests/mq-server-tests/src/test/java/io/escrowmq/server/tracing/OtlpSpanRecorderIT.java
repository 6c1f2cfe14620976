package io.escrowmq.server.tracing;

import static io.escrowmq.server.tracing.LoopbackCollector.attributes;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escrowmq.server.settings.TracingSettings;
import io.escrowmq.spi.protocol.tracing.MessageSpan;
import io.escrowmq.spi.protocol.tracing.TraceContext;
import io.escrowmq.spi.protocol.tracing.TracedMessage;
import io.escrowmq.spi.storage.QueueId;
import io.netty.pkitesting.CertificateBuilder;
import io.netty.pkitesting.X509Bundle;
import io.opentelemetry.api.common.Attributes;
import io.opentelemetry.proto.trace.v1.Span;
import io.opentelemetry.proto.trace.v1.Status;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.Collectors;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.source.MapConfigurationPropertySource;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;

/** The export of spans to a collector that works, stalls, refuses or is absent. */
@ExtendWith(OutputCaptureExtension.class)
final class OtlpSpanRecorderIT {

  private static final String PARENT = "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01";
  private static final String EXPORTED = "tracing-exported-spans-total";
  private static final String DROPPED = "tracing-dropped-spans-total";
  private static final String QUEUED = "tracing-queued-spans";

  @TempDir private Path directory;

  @Test
  void aSpanHasTheAttributesOfTheConventionsAndIsExportedOnClose() throws IOException {
    try (LoopbackCollector collector = LoopbackCollector.start()) {
      try (OtlpSpanRecorder recorder = start(collector.endpoint(), Map.of("service-name", "mq"))) {
        recorder.record(span(new MessageSpan.Delivered("ledger", "", 17, 2), PARENT, "a=1,b=2"));
        recorder.record(span(new MessageSpan.Parked("bank", "TOO_OLD"), PARENT, "not a list"));
      }

      Span delivery = collector.awaitSpans("deliver orders", 1).getFirst();
      assertThat(LoopbackCollector.parentOf(delivery)).isEqualTo(PARENT);
      assertThat(delivery.getTraceState()).isEqualTo("a=1,b=2");
      assertThat(delivery.getStartTimeUnixNano()).isEqualTo(1_000_000_000L);
      assertThat(delivery.getEndTimeUnixNano()).isEqualTo(1_250_000_000L);
      assertThat(attributes(delivery.getAttributesList()))
          .isEqualTo(
              Map.of(
                  "messaging.system", "escrowmq",
                  "messaging.operation.name", "deliver",
                  "messaging.destination.name", "orders",
                  "messaging.destination.partition.id", "3",
                  "messaging.message.id", "ID",
                  "messaging.message.body.size", 42L,
                  "messaging.consumer.group.name", "ledger",
                  "messaging.escrowmq.offset", 17L,
                  "messaging.escrowmq.attempt", 2L));
      Span parked = collector.awaitSpans("park orders", 1).getFirst();
      assertThat(LoopbackCollector.parentOf(parked)).isEqualTo(PARENT);
      assertThat(parked.getTraceState()).isEmpty();
      assertThat(parked.getStatus().getCode()).isEqualTo(Status.StatusCode.STATUS_CODE_ERROR);
      assertThat(attributes(collector.received().getFirst().getResource().getAttributesList()))
          .containsEntry("service.name", "mq");
    }
  }

  @Test
  void aSampledTraceGetsAllItsSpansAndOthersGetNone() throws IOException {
    Random random = new Random(1);
    try (LoopbackCollector collector = LoopbackCollector.start();
        OtlpSpanRecorder recorder = start(collector.endpoint(), Map.of("sample-percent", "25"))) {
      for (int trace = 0; trace < 400; trace++) {
        String id = HexFormat.of().toHexDigits(random.nextLong()).repeat(2);
        recorder.record(held("00-" + id + "-0000000000000001-01"));
        recorder.record(held("00-" + id + "-0000000000000002-01"));
        recorder.record(held("00-" + id + "-0000000000000003-00"));
      }
      awaitCount(recorder, QUEUED, 0);

      assertThat(
              collector.spans().stream().collect(Collectors.groupingBy(Span::getTraceId)).values())
          .hasSizeBetween(70, 130)
          .allSatisfy(spans -> assertThat(spans).hasSize(2));
      assertThat(recorder.counters().statistics()).containsEntry(DROPPED, 0L);
    }
  }

  @Test
  void spansBeyondTheQueueAreDroppedAndCountedWhileTheCollectorStalls() throws IOException {
    try (LoopbackCollector collector = LoopbackCollector.start();
        OtlpSpanRecorder recorder =
            start(collector.endpoint(), Map.of("max-queued-spans", "10", "timeout", "5m"))) {
      collector.stall();
      for (int i = 0; i < 1_000; i++) {
        recorder.record(held(PARENT));
      }
      assertThat(recorder.counters().statistics())
          .containsEntry(QUEUED, 10L)
          .containsEntry(DROPPED, 990L);

      collector.resume();
      awaitCount(recorder, EXPORTED, 10);
      recorder.record(held(PARENT));
      assertThat(collector.awaitSpans("hold orders", 11)).hasSize(11);
    }
  }

  @Test
  void aCollectorThatNeverRespondsIsReportedOnce(CapturedOutput output) throws IOException {
    try (LoopbackCollector collector = LoopbackCollector.start();
        OtlpSpanRecorder recorder = start(collector.endpoint(), Map.of("timeout", "100ms"))) {
      collector.stall();
      for (int spans = 1; spans <= 2; spans++) {
        recorder.record(held(PARENT));
        awaitCount(recorder, DROPPED, spans);
      }

      assertThat(recorder.counters().statistics())
          .containsEntry(QUEUED, 0L)
          .containsEntry("tracing-failed-exports-total", 2L);
      assertThat(output.getAll())
          .containsOnlyOnce("spans cannot be exported to " + collector.endpoint() + "/v1/traces");
    }
  }

  @Test
  void aReplacedTokenIsUsedWithoutARestartAndIsNeverLogged(CapturedOutput output)
      throws IOException {
    Path headers =
        Files.writeString(directory.resolve("headers"), "Authorization: Bearer expired-token");
    try (LoopbackCollector collector = LoopbackCollector.start();
        OtlpSpanRecorder recorder =
            start(collector.endpoint(), Map.of("headers-file", headers.toString()))) {
      collector.requireAuthorization("Bearer fresh-token");
      recorder.record(held(PARENT));
      awaitCount(recorder, DROPPED, 1);

      Files.writeString(headers, "Authorization: Bearer fresh-token");
      recorder.record(held(PARENT));
      awaitCount(recorder, EXPORTED, 1);

      Files.writeString(headers, "half-written-token");
      recorder.record(held(PARENT));
      awaitCount(recorder, EXPORTED, 2);
    }
    assertThat(output.getAll())
        .contains("HTTP 401. Check the credentials", "previous ones stay in use", "line 1")
        .doesNotContain("-token");
  }

  @Test
  void bothSidesShowCertificatesAndAnUnknownAuthorityIsRefused(CapturedOutput output)
      throws Exception {
    X509Bundle authority =
        new CertificateBuilder()
            .subject("CN=authority")
            .setIsCertificateAuthority(true)
            .buildSelfSigned();
    X509Bundle client = new CertificateBuilder().subject("CN=server").buildIssuedBy(authority);
    X509Bundle ofCollector =
        new CertificateBuilder()
            .subject("CN=collector")
            .addSanIpAddress("127.0.0.1")
            .buildIssuedBy(authority);
    SSLContext tls = SSLContext.getInstance("TLS");
    tls.init(
        ofCollector.toKeyManagerFactory().getKeyManagers(),
        new TrustManager[] {authority.toTrustManager()},
        null);
    Map<String, String> settings = new HashMap<>();
    settings.put("tls-certificate", file("tls.crt", client.getCertificatePEM()));
    settings.put("tls-key", file("tls.key", client.getPrivateKeyPEM()));

    try (LoopbackCollector collector = LoopbackCollector.start(tls)) {
      try (OtlpSpanRecorder distrustful = start(collector.endpoint(), settings)) {
        distrustful.record(held(PARENT));
        awaitCount(distrustful, DROPPED, 1);
        assertThat(output.getAll()).contains("Check the TLS settings");
      }
      settings.put("tls-authority", file("ca.crt", authority.getCertificatePEM()));
      try (OtlpSpanRecorder recorder = start(collector.endpoint(), settings)) {
        recorder.record(held(PARENT));
        assertThat(collector.awaitSpans("hold orders", 1)).hasSize(1);
      }
    }
  }

  private String file(String name, String text) throws IOException {
    return Files.writeString(directory.resolve(name), text).toString();
  }

  private static OtlpSpanRecorder start(String endpoint, Map<String, String> more) {
    Map<String, String> all = new HashMap<>(Map.of("timeout", "1m", "endpoint", endpoint));
    all.putAll(more);
    Binder binder = new Binder(new MapConfigurationPropertySource(all));
    return new OtlpSpanRecorder(binder.bindOrCreate("", TracingSettings.class), Attributes.empty());
  }

  private static void awaitCount(OtlpSpanRecorder recorder, String name, long count) {
    await()
        .atMost(Duration.ofMinutes(2))
        .untilAsserted(
            () -> assertThat(recorder.counters().statistics()).containsEntry(name, count));
  }

  private static MessageSpan held(String parent) {
    return span(new MessageSpan.Held("bank"), parent, "");
  }

  private static MessageSpan span(MessageSpan.Step step, String parent, String state) {
    TracedMessage message =
        new TracedMessage(new TraceContext(parent, state), new QueueId("orders", 3), "ID", 42);
    return new MessageSpan(step, List.of(message), 1_000, 1_250);
  }
}
