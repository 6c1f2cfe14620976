package io.escrowmq.protocol.coap;

import io.escrowmq.device.topics.clients.ClientIdentity;
import io.escrowmq.device.topics.messages.DeviceMessage;
import io.escrowmq.device.topics.messages.DeviceMessageCodec;
import io.escrowmq.device.topics.messages.PublishedMessage;
import io.escrowmq.protocol.net.PollingConsumer;
import io.escrowmq.spi.protocol.Delivery;
import io.escrowmq.spi.protocol.DevicePaths;
import io.escrowmq.spi.protocol.PopAnswer;
import io.escrowmq.spi.protocol.PopRequest;
import io.escrowmq.spi.protocol.PopServices;
import io.escrowmq.spi.protocol.QueueStride;
import io.escrowmq.spi.storage.Message;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import org.eclipse.californium.core.coap.CoAP;
import org.eclipse.californium.core.coap.Response;
import org.eclipse.californium.core.network.Exchange;

/**
 * Handles the routes below {@code /g} and {@code /r}, with which a member of a consumer group
 * receives and acknowledges one message. Thread-safe.
 */
record CoapGroupHandler(CoapContext coapContext) {

  private static final String WAIT = "wait";
  private static final String LEASE = "lease";
  private static final int MAX_WAIT_SECONDS = 60;
  private static final int DEFAULT_LEASE_SECONDS = 120;
  private static final int MAX_LEASE_SECONDS = 12 * 60 * 60;

  /**
   * The maximum number of expired messages that one request skips before it reports that there is
   * no message.
   */
  private static final int MAX_SKIPPED = 100;

  CompletionStage<Response> receive(
      Exchange exchange, ClientIdentity clientIdentity, List<String> levels) {
    if (levels.size() != 2) {
      throw CoapResponses.invalid(
          "the request must name a group and a topic", "POST to /g/GROUP/TOPIC.");
    }
    CoapQuery query =
        CoapQuery.of(exchange.getRequest().getOptions().getUriQuery(), List.of(WAIT, LEASE));
    long waitMs = query.milliseconds(WAIT, 0, 0, MAX_WAIT_SECONDS);
    long leaseMs = query.milliseconds(LEASE, DEFAULT_LEASE_SECONDS, 1, MAX_LEASE_SECONDS);
    String level = CoapPathHandler.of(levels.subList(1, 2));
    String group = DevicePaths.name(levels.getFirst());
    // Checks the permission before the POP, because leasing a message that the client may not read
    // would use up an attempt.
    String filter = level + "/" + DevicePaths.ALL;
    coapContext.topics().rights().requireToShare(clientIdentity.caller(), filter, group);
    // The client counts as connected while the server accepts requests and the client keeps its
    // permission.
    BooleanSupplier open =
        () ->
            !coapContext.requests().isClosed()
                && coapContext.topics().rights().mayShare(clientIdentity.caller(), filter, group);
    InetSocketAddress from = clientIdentity.address();
    PopRequest request =
        new PopRequest(
            new PollingConsumer("coap-" + from, from, "CoAP", Optional.empty(), open),
            group,
            DevicePaths.topicOf(level),
            PopRequest.ANY_QUEUE,
            QueueStride.ALL,
            1,
            leaseMs,
            waitMs,
            Optional.empty(),
            false,
            "");
    if (waitMs > 0) {
      // Acknowledges the request, so that the client does not retransmit it while waiting.
      exchange.sendAccept();
    }
    return CompletableFuture.supplyAsync(
        () -> next(clientIdentity, request), coapContext.blocking());
  }

  private Response next(ClientIdentity clientIdentity, PopRequest request) {
    PopServices popServices = popServices(clientIdentity);
    for (int skipped = 0; skipped < MAX_SKIPPED; skipped++) {
      try (PopAnswer answer = popServices.pop(request).toCompletableFuture().join()) {
        if (answer.messages().isEmpty()) {
          break;
        }
        Message stored = answer.messages().getFirst();

        Delivery delivery = Delivery.of(stored, answer.lease());
        PublishedMessage message =
            DeviceMessageCodec.of(stored, DevicePaths.pathOf(stored).orElseThrow());
        if (!coapContext.topics().isExpired(message)) {
          return deliver(
              clientIdentity,
              message.deviceMessage(),
              new CoapReceipt(request.consumerGroup(), delivery));
        }
        var _ =
            popServices
                .ack(request.consumerGroup(), List.of(delivery))
                .toCompletableFuture()
                .join();
      }
    }
    return new Response(CoAP.ResponseCode.CHANGED);
  }

  /**
   * Builds the response for a leased message. A message that does not reach the client is
   * redelivered to the group when its lease expires.
   */
  private Response deliver(
      ClientIdentity clientIdentity, DeviceMessage message, CoapReceipt receipt) {
    coapContext.topics().rights().requireToSubscribe(clientIdentity.caller(), message.path());
    Response response = CoapResponses.of(CoAP.ResponseCode.CREATED, message);
    if (response.isSuccess()) {
      response.getOptions().addLocationPath(CoapRoutes.RECEIPTS);
      receipt.levels().forEach(response.getOptions()::addLocationPath);
      CoapResponses.describe(message, response);
    }
    return response;
  }

  CompletionStage<Response> acknowledge(ClientIdentity clientIdentity, List<String> levels) {
    CoapReceipt receipt = CoapReceipt.of(levels);
    String level =
        DevicePaths.levelOf(receipt.delivery().queue().topic())
            .orElseThrow(() ->
                CoapResponses.invalid(
                    "the receipt names a topic that devices cannot read",
                    "DELETE the Location-Path of the received message."));
    coapContext
        .topics()
        .rights()
        .requireToShare(clientIdentity.caller(), level + "/" + DevicePaths.ALL, receipt.group());
    return CompletableFuture.supplyAsync(
            () -> popServices(clientIdentity).ack(receipt.group(), List.of(receipt.delivery())),
            coapContext.blocking())
        .thenCompose(outcomes -> outcomes)
        .thenApply(outcomes ->
            switch (outcomes.getFirst()) {
              case DONE -> new Response(CoAP.ResponseCode.DELETED);
              case STALE ->
                  CoapResponses.text(
                      CoAP.ResponseCode.CONFLICT,
                      "The lease has expired: the message will be redelivered to the group.");
              case UNKNOWN ->
                  CoapResponses.text(
                      CoAP.ResponseCode.NOT_FOUND,
                      "This message was never delivered to the group.");
            });
  }

  private PopServices popServices(ClientIdentity clientIdentity) {
    return coapContext.topics().forGroupMember(clientIdentity.caller()).consuming().popping();
  }
}
