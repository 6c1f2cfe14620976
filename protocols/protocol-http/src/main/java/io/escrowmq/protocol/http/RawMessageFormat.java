package io.escrowmq.protocol.http;

import io.escrowmq.protocol.http.content.MetadataHeaders;
import io.escrowmq.protocol.http.shard.LeasedBatch;
import io.escrowmq.spi.protocol.Delivery;
import io.escrowmq.spi.protocol.PopAnswer;
import io.escrowmq.spi.protocol.messages.PlainMessage;
import io.escrowmq.spi.protocol.messages.PushedMessage.Details;
import io.escrowmq.spi.storage.Message;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;

/**
 * Returns one message as the body of the response, with its metadata in headers. A CloudEvent thus
 * arrives in the content mode (binary or structured) in which it was sent. Stateless.
 */
final class RawMessageFormat implements ReceiveRoutes.ResponseFormat {

  private static final int OK = 200;
  private static final int NO_CONTENT = 204;

  @Override
  public RouteResponse nothing() {
    return RouteResponse.written(NO_CONTENT, "", new byte[0], Map.of());
  }

  @Override
  public RouteResponse found(List<LeasedBatch> batches) {
    PopAnswer found = batches.getFirst().answer();
    String broker = batches.getFirst().broker();
    Message stored = found.messages().getFirst();
    PlainMessage message = PlainMessage.of(stored);
    Map<String, String> headers = MetadataHeaders.headersOf(message.properties());
    headers.put(
        "Escrow-Receipt", new HttpReceipt(Delivery.of(stored, found.lease()), broker).text());
    headers.put("Escrow-Attempt", Integer.toString(stored.reconsumeTimes() + 1));
    Details details = Details.of(stored);
    // RocketMQ's producers choose the id, so it may have characters that a header cannot carry.
    headers.put("Escrow-Unique-Id", details.uniqueId().replaceAll("[^!-~]", "?"));
    // The sender chooses the content type, so a browser must never run the body as a page.
    headers.put("Content-Security-Policy", "sandbox");
    headers.put("X-Content-Type-Options", "nosniff");
    ByteBuffer body =
        details.compressed() ? new BodyDecompressor().decompress(message.body()) : message.body();
    if (body == null) {
      body = message.body();
      headers.put("Escrow-Packed", BodyDecompressor.formatName(body));
    }
    byte[] bytes = new byte[body.remaining()];
    body.get(bytes);
    return RouteResponse.written(
        OK, MetadataHeaders.contentTypeOf(message.properties()).orElse(""), bytes, headers);
  }
}
