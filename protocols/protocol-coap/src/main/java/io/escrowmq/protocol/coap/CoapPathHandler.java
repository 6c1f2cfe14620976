package io.escrowmq.protocol.coap;

import io.escrowmq.device.topics.clients.ClientIdentity;
import io.escrowmq.device.topics.messages.DeviceMessage;
import io.escrowmq.device.topics.messages.PublishProperties;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.DevicePaths;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.protocol.QuotaLimiter;
import io.escrowmq.spi.protocol.SendServices;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.eclipse.californium.core.coap.CoAP;
import org.eclipse.californium.core.coap.Request;
import org.eclipse.californium.core.coap.Response;

/**
 * Handles the routes below {@code /t}, which publish to a path and access its retained message.
 * Thread-safe.
 */
record CoapPathHandler(CoapContext coapContext) {

  private static final String KEY = "k";

  /** Builds and validates the path from the segments after {@code /t}. */
  static String of(List<String> levels) {
    if (levels.stream().anyMatch(level -> level.contains("/"))) {
      throw CoapResponses.invalid(
          "a path segment must not contain a slash",
          "Send each segment as a separate Uri-Path option.");
    }
    String path = String.join("/", levels);
    DevicePaths.checkPath(path);
    return path;
  }

  CompletionStage<Response> handle(
      Request request, ClientIdentity clientIdentity, List<String> levels) {
    String path = of(levels);
    return switch (request.getCode()) {
      case POST -> post(request, clientIdentity, path);
      case PUT ->
          retain(request, clientIdentity, path, request.getPayload(), CoAP.ResponseCode.CHANGED);
      case DELETE -> retain(request, clientIdentity, path, new byte[0], CoAP.ResponseCode.DELETED);
      case GET -> {
        CoapQuery _ = CoapQuery.of(request.getOptions().getUriQuery(), List.of());
        yield CompletableFuture.supplyAsync(
            () -> CoapOptions.accepted(request, retained(clientIdentity, path)),
            coapContext.blocking());
      }
      default ->
          CompletableFuture.completedFuture(
              CoapResponses.text(
                  CoAP.ResponseCode.METHOD_NOT_ALLOWED,
                  "A path supports GET, POST, PUT and DELETE."));
    };
  }

  private CompletionStage<Response> post(
      Request request, ClientIdentity clientIdentity, String path) {
    CoapQuery query =
        CoapQuery.of(request.getOptions().getUriQuery(), List.of(KEY, CoapQuery.PROPERTY));
    DeviceMessage message = message(request, path, request.getPayload(), query, false);
    String key = query.values().get(KEY);
    CompletionStage<?> stored =
        key == null
            ? coapContext.topics().publish(clientIdentity, message)
            : coapContext
                .topics()
                .publishOnce(clientIdentity, message, SendServices.SendKey.of(key))
                .thenApply(SendServices.SentOnce::receiptOrRefusal);
    return stored.thenApply(_ -> new Response(CoAP.ResponseCode.CHANGED));
  }

  private CompletionStage<Response> retain(
      Request request,
      ClientIdentity clientIdentity,
      String path,
      byte[] payload,
      CoAP.ResponseCode done) {
    CoapQuery query = CoapQuery.of(request.getOptions().getUriQuery(), List.of(CoapQuery.PROPERTY));
    return coapContext
        .topics()
        .publish(clientIdentity, message(request, path, payload, query, true))
        .thenApply(_ -> new Response(done));
  }

  /**
   * Builds the message. A confirmable request, which the client retransmits until it is
   * acknowledged, has QoS 1.
   */
  private static DeviceMessage message(
      Request request, String path, byte[] payload, CoapQuery query, boolean retain) {
    String type = ContentFormats.typeOf(request.getOptions().getContentFormat());
    return new DeviceMessage(
        path,
        ByteBuffer.wrap(payload),
        request.isConfirmable() ? 1 : 0,
        retain,
        new PublishProperties(
            PublishProperties.NO_EXPIRY, false, type, null, null, query.properties()));
  }

  private Response retained(ClientIdentity clientIdentity, String path) {
    Response response =
        coapContext
            .topics()
            .retained(clientIdentity.caller(), path)
            .map(message -> withinQuota(clientIdentity, message))
            .map(message -> CoapResponses.of(CoAP.ResponseCode.CONTENT, message))
            .orElseGet(() ->
                CoapResponses.text(
                    CoAP.ResponseCode.NOT_FOUND,
                    "The path has no retained message. Use PUT to store one."));
    // Disables caching, because the retained message may be replaced at any time.
    response.getOptions().setMaxAge(0);
    return response;
  }

  private DeviceMessage withinQuota(ClientIdentity reader, DeviceMessage message) {
    QuotaLimiter quotas = coapContext.topics().quotas();
    String user = reader.caller().userName();
    String topic = DevicePaths.topicOf(message.path());
    if (!quotas.mayDeliver(user, topic)) {
      throw new BrokerException(
          ErrorCode.THROTTLED,
          "the user or the topic has exceeded its quota of outgoing messages",
          "Retry after a second; './mq quota usage' shows the limit.");
    }
    quotas.delivered(user, topic, message.sizeBytes());
    return message;
  }
}
