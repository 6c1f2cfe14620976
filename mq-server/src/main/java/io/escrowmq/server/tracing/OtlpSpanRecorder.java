package io.escrowmq.server.tracing;

import io.escrowmq.server.settings.CollectorCredentials;
import io.escrowmq.server.settings.EscrowSettings;
import io.escrowmq.server.settings.TracingSettings;
import io.escrowmq.spi.protocol.tracing.MessageSpan;
import io.escrowmq.spi.protocol.tracing.SpanRecorder;
import io.escrowmq.spi.protocol.tracing.TracedMessage;
import io.opentelemetry.api.common.Attributes;
import io.opentelemetry.api.trace.Span;
import io.opentelemetry.api.trace.SpanBuilder;
import io.opentelemetry.api.trace.SpanContext;
import io.opentelemetry.api.trace.SpanKind;
import io.opentelemetry.api.trace.StatusCode;
import io.opentelemetry.api.trace.Tracer;
import io.opentelemetry.api.trace.propagation.W3CTraceContextPropagator;
import io.opentelemetry.context.Context;
import io.opentelemetry.context.propagation.TextMapGetter;
import io.opentelemetry.sdk.common.CompletableResultCode;
import io.opentelemetry.sdk.resources.Resource;
import io.opentelemetry.sdk.trace.SdkTracerProvider;
import io.opentelemetry.sdk.trace.export.BatchSpanProcessor;
import io.opentelemetry.sdk.trace.samplers.Sampler;
import io.opentelemetry.sdk.trace.samplers.SamplingDecision;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Turns the broker's spans into OpenTelemetry's, and queues them for a background thread that posts
 * them to a collector. Recording never waits for that thread. Thread-safe.
 */
public final class OtlpSpanRecorder implements SpanRecorder, AutoCloseable {

  private static final Logger log = LoggerFactory.getLogger(OtlpSpanRecorder.class);
  private static final int MAX_BATCH_SPANS = 512;
  private static final Duration EXPORT_INTERVAL = Duration.ofMillis(500);

  /** The maximum time that shutdown waits for the last spans to be exported. */
  private static final Duration SHUTDOWN_TIMEOUT = Duration.ofSeconds(2);

  private final SpanCounters counters;
  private final Sampler sampler;
  private final SdkTracerProvider provider;
  private final Tracer tracer;

  /**
   * Starts the export. Reads the credential files, but does not contact the collector.
   *
   * @param server identifies this server in its spans
   * @throws io.escrowmq.node.NodeStartException if a credential file is unusable
   */
  OtlpSpanRecorder(TracingSettings settings, Attributes server) {
    URI url = settings.url().orElseThrow();
    counters = new SpanCounters(settings.maxQueuedSpans());
    sampler = Sampler.traceIdRatioBased(settings.samplePercent() / 100.0);
    CollectorExporter exporter =
        new CollectorExporter(
            url, settings.timeout(), CollectorCredentials.read(settings), counters);
    provider =
        SdkTracerProvider.builder()
            .setResource(
                Resource.getDefault().toBuilder()
                    .putAll(server)
                    .put("service.name", settings.serviceName())
                    .build())
            // The SDK keeps every span, because this class samples spans itself before it queues
            // them.
            .setSampler(Sampler.alwaysOn())
            .addSpanProcessor(
                BatchSpanProcessor.builder(exporter)
                    .setMaxQueueSize(Math.max(MAX_BATCH_SPANS, settings.maxQueuedSpans()))
                    .setMaxExportBatchSize(
                        Math.min(MAX_BATCH_SPANS, Math.ceilDiv(settings.maxQueuedSpans(), 2)))
                    .setScheduleDelay(EXPORT_INTERVAL)
                    .build())
            .build();
    tracer = provider.get("io.escrowmq");
    log.info("spans are exported to {}", url);
    if (settings.headersFile() != null && url.getScheme().equals("http")) {
      log.warn(
          "the headers of {} are sent without encryption; use an https:// address in escrowmq.tracing.endpoint",
          settings.headersFile());
    }
  }

  /**
   * Starts the export for a server whose settings name an endpoint.
   *
   * @throws io.escrowmq.node.NodeStartException if a credential file is unusable
   */
  public static OtlpSpanRecorder start(EscrowSettings settings) {
    String name = settings.cluster().serverName();
    String instance = name == null || name.isBlank() ? settings.effectiveAdvertisedAddress() : name;
    return new OtlpSpanRecorder(
        settings.tracing(),
        Attributes.builder()
            .put("service.instance.id", instance)
            .put("messaging.escrowmq.cluster.name", settings.cluster().name())
            .build());
  }

  public SpanCounters counters() {
    return counters;
  }

  @Override
  public void record(MessageSpan span) {
    SpanContext parent = contextOf(span.messages().getFirst());
    if (!isSampled(parent) || !counters.tryQueue()) {
      return;
    }
    SpanDescription description = SpanDescription.of(span);
    SpanBuilder builder =
        tracer
            .spanBuilder(description.name())
            .setParent(Context.root().with(Span.wrap(parent)))
            .setSpanKind(description.kind())
            .setAllAttributes(description.attributes())
            .setStartTimestamp(span.startMs(), TimeUnit.MILLISECONDS);
    for (TracedMessage other : span.messages().subList(1, span.messages().size())) {
      builder.addLink(contextOf(other), SpanDescription.attributesOf(other));
    }
    Span started = builder.startSpan();
    if (span.step() instanceof MessageSpan.Parked) {
      started.setStatus(StatusCode.ERROR, "the transaction is undecided and needs an operator");
    }
    started.end(span.endMs(), TimeUnit.MILLISECONDS);
  }

  /**
   * Returns whether a span is sampled. The sender must have sampled the trace; beyond that, only
   * the trace id decides, so a trace gets all its spans or none.
   */
  private boolean isSampled(SpanContext parent) {
    return parent.isSampled()
        && sampler
                .shouldSample(
                    Context.root(),
                    parent.getTraceId(),
                    "",
                    SpanKind.INTERNAL,
                    Attributes.empty(),
                    List.of())
                .getDecision()
            == SamplingDecision.RECORD_AND_SAMPLE;
  }

  private static SpanContext contextOf(TracedMessage message) {
    Context context =
        W3CTraceContextPropagator.getInstance()
            .extract(Context.root(), message.context().properties(), PropertyGetter.INSTANCE);
    return Span.fromContext(context).getSpanContext();
  }

  /** Exports the queued spans, for at most {@link #SHUTDOWN_TIMEOUT}. */
  @Override
  public void close() {
    CompletableResultCode _ =
        provider.shutdown().join(SHUTDOWN_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
  }

  private enum PropertyGetter implements TextMapGetter<Map<String, String>> {
    INSTANCE;

    @Override
    public @Nullable String get(@Nullable Map<String, String> properties, String name) {
      return properties == null ? null : properties.get(name);
    }
  }
}
