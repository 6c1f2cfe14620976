package io.escrowmq.protocol.coap;

import io.escrowmq.device.topics.Peer;
import io.escrowmq.device.topics.messages.Extras;
import io.escrowmq.device.topics.messages.Publication;
import io.escrowmq.spi.protocol.DevicePaths;
import io.escrowmq.spi.protocol.SendServices;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.eclipse.californium.core.coap.CoAP;
import org.eclipse.californium.core.coap.MediaTypeRegistry;
import org.eclipse.californium.core.coap.Request;
import org.eclipse.californium.core.coap.Response;

/**
 * Handles the routes below {@code /t}, which publish to a path and access its retained message. Thread-safe.
 */
record Paths(CoapNode node) {

  private static final String KEY = "k";

  /**
   * Builds and validates the path from the segments after {@code /t}.
   */
  static String of(List<String> levels) {
    if (levels.stream().anyMatch(level -> level.contains("/"))) {
      throw Answers.invalid(
          "a level of the path has a slash", "Send each level as an option of its own.");
    }
    String path = String.join("/", levels);
    DevicePaths.checkPath(path);
    return path;
  }

  CompletionStage<Response> answer(Request request, Peer peer, List<String> levels) {
    String path = of(levels);
    return switch (request.getCode()) {
      case POST -> post(request, peer, path);
      case PUT -> retain(request, peer, path, request.getPayload(), CoAP.ResponseCode.CHANGED);
      case DELETE -> retain(request, peer, path, new byte[0], CoAP.ResponseCode.DELETED);
      case GET -> {
        Query _ = Query.of(request.getOptions().getUriQuery(), List.of());
        yield CompletableFuture.supplyAsync(() -> retained(peer, path), node.blocking());
      }
      default ->
          CompletableFuture.completedFuture(
              Answers.text(
                  CoAP.ResponseCode.METHOD_NOT_ALLOWED, "A path supports GET, POST, PUT and DELETE."));
    };
  }

  private CompletionStage<Response> post(Request request, Peer peer, String path) {
    Query query = Query.of(request.getOptions().getUriQuery(), List.of(KEY, Query.PROPERTY));
    Publication message = message(request, path, request.getPayload(), query, false);
    String key = query.values().get(KEY);
    CompletionStage<?> stored =
        key == null
            ? node.topics().publish(peer, message)
            : node.topics()
                .publishOnce(peer, message, SendServices.SendKey.of(key))
                .thenApply(SendServices.SentOnce::receiptOrRefusal);
    return stored.thenApply(_ -> new Response(CoAP.ResponseCode.CHANGED));
  }

  private CompletionStage<Response> retain(
      Request request, Peer peer, String path, byte[] payload, CoAP.ResponseCode done) {
    Query query = Query.of(request.getOptions().getUriQuery(), List.of(Query.PROPERTY));
    return node.topics()
        .publish(peer, message(request, path, payload, query, true))
        .thenApply(_ -> new Response(done));
  }

  /**
   * Builds the message. A confirmable request, which the client retransmits until it is acknowledged, has QoS 1.
   */
  private static Publication message(
      Request request, String path, byte[] payload, Query query, boolean retain) {
    int format = request.getOptions().getContentFormat();
    String type = MediaTypeRegistry.isKnown(format) ? MediaTypeRegistry.toString(format) : null;
    return new Publication(
        path,
        ByteBuffer.wrap(payload),
        request.isConfirmable() ? 1 : 0,
        retain,
        new Extras(Extras.FOR_EVER, false, type, null, null, query.properties()));
  }

  private Response retained(Peer peer, String path) {
    Response response =
        node.topics()
            .retained(peer.caller(), path)
            .map(message -> Answers.of(CoAP.ResponseCode.CONTENT, message))
            .orElseGet(() ->
                Answers.text(
                    CoAP.ResponseCode.NOT_FOUND, "The path has no retained message. PUT one."));
    // Disables caching, because the retained message may be replaced at any time.
    response.getOptions().setMaxAge(0);
    return response;
  }
}
