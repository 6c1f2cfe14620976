package io.escrowmq.protocol.http;

import static java.util.concurrent.CompletableFuture.completedFuture;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletionStage;

/**
 * The routes that describe this port: its health and its OpenAPI document. They need no login, and
 * so reveal nothing about the data or the cause of a failure. Thread-safe.
 */
final class ServiceRoutes {

  private static final int OK = 200;
  private static final int UNAVAILABLE = 503;
  private static final String JSON = "application/json";

  private final HttpListenerContext node;
  private final byte[] openApi = readOpenApi();

  ServiceRoutes(HttpListenerContext node) {
    this.node = node;
  }

  /** Tells a load balancer whether to send requests here. */
  CompletionStage<RouteResponse> health(RoutedRequest request, ByteBuffer body) {
    boolean up = node.router().isReady();
    return completedFuture(
        RouteResponse.json(
            up ? OK : UNAVAILABLE,
            JSON,
            Map.of("status", up ? "UP" : "DOWN"),
            Map.of("Cache-Control", "no-store")));
  }

  CompletionStage<RouteResponse> openApi(RoutedRequest request, ByteBuffer body) {
    return completedFuture(RouteResponse.written(OK, JSON, openApi, Map.of()));
  }

  private static byte[] readOpenApi() {
    try (InputStream in = ServiceRoutes.class.getResourceAsStream("openapi.json")) {
      return Objects.requireNonNull(in, "the jar lacks openapi.json").readAllBytes();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
