package io.escrowmq.server.tracing;

import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsParameters;
import com.sun.net.httpserver.HttpsServer;
import io.opentelemetry.proto.collector.trace.v1.ExportTraceServiceRequest;
import io.opentelemetry.proto.common.v1.KeyValue;
import io.opentelemetry.proto.trace.v1.ResourceSpans;
import io.opentelemetry.proto.trace.v1.Span;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Collectors;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;

/** A receiver of OTLP/HTTP that decodes requests with the classes of the protocol's definition. */
public final class LoopbackCollector implements AutoCloseable {

  private final HttpServer server;
  private final List<ResourceSpans> received = new CopyOnWriteArrayList<>();
  private volatile String requiredAuthorization = "";
  private volatile CompletableFuture<Boolean> responding = CompletableFuture.completedFuture(true);

  private LoopbackCollector(HttpServer server) throws IOException {
    this.server = server;
    server.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.createContext("/v1/traces", this::receive);
    server.start();
  }

  public static LoopbackCollector start() throws IOException {
    return new LoopbackCollector(HttpServer.create());
  }

  /** Starts a collector that requires a client certificate. */
  static LoopbackCollector start(SSLContext tls) throws IOException {
    HttpsServer server = HttpsServer.create();
    server.setHttpsConfigurator(
        new HttpsConfigurator(tls) {
          @Override
          public void configure(HttpsParameters connection) {
            SSLParameters parameters = tls.getDefaultSSLParameters();
            parameters.setNeedClientAuth(true);
            connection.setSSLParameters(parameters);
          }
        });
    return new LoopbackCollector(server);
  }

  private void receive(HttpExchange exchange) throws IOException {
    try (exchange) {
      ExportTraceServiceRequest request =
          ExportTraceServiceRequest.parseFrom(exchange.getRequestBody());
      responding.join();
      boolean allowed =
          requiredAuthorization.isEmpty()
              || requiredAuthorization.equals(
                  exchange.getRequestHeaders().getFirst("Authorization"));
      if (allowed) {
        received.addAll(request.getResourceSpansList());
      }
      exchange.sendResponseHeaders(allowed ? 200 : 401, -1);
    }
  }

  public String endpoint() {
    return (server instanceof HttpsServer ? "https" : "http")
        + "://127.0.0.1:"
        + server.getAddress().getPort();
  }

  void requireAuthorization(String header) {
    requiredAuthorization = header;
  }

  /** Leaves requests without a response until {@link #resume}. */
  public void stall() {
    responding = new CompletableFuture<>();
  }

  public void resume() {
    responding.complete(true);
  }

  public List<ResourceSpans> received() {
    return List.copyOf(received);
  }

  public List<Span> spans() {
    return received.stream()
        .flatMap(resource -> resource.getScopeSpansList().stream())
        .flatMap(scope -> scope.getSpansList().stream())
        .toList();
  }

  /** Waits for at least this number of spans with the name, and returns them. */
  public List<Span> awaitSpans(String name, int count) {
    return await()
        .atMost(Duration.ofMinutes(1))
        .until(
            () -> spans().stream().filter(span -> span.getName().equals(name)).toList(),
            found -> found.size() >= count);
  }

  public static Map<String, Object> attributes(List<KeyValue> attributes) {
    return attributes.stream()
        .collect(
            Collectors.toMap(
                KeyValue::getKey,
                it ->
                    it.getValue().hasIntValue()
                        ? (Object) it.getValue().getIntValue()
                        : it.getValue().getStringValue()));
  }

  /** Returns the sampled {@code traceparent} that the span continues. */
  public static String parentOf(Span span) {
    return traceParent(span.getTraceId(), span.getParentSpanId());
  }

  public static String traceParent(ByteString traceId, ByteString spanId) {
    HexFormat hex = HexFormat.of();
    return "00-"
        + hex.formatHex(traceId.toByteArray())
        + "-"
        + hex.formatHex(spanId.toByteArray())
        + "-01";
  }

  @Override
  public void close() {
    resume();
    server.stop(0);
  }
}
