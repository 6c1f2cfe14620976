package io.escrowmq.protocol.http.shard;

import io.escrowmq.codec.ByteReader;
import io.escrowmq.codec.ByteWriter;
import io.escrowmq.spi.protocol.SendReceipt;
import io.escrowmq.spi.protocol.SendRequest;
import io.escrowmq.spi.protocol.SendRequestBuilder;
import io.escrowmq.spi.protocol.SendServices;
import io.escrowmq.spi.protocol.SendServices.SendKey;
import io.escrowmq.spi.protocol.SendServices.SentOnce;
import io.escrowmq.spi.protocol.cluster.TopicLayout;
import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

/** A message to store, with its idempotency key. */
public record SendCall(SendRequest request, Optional<SendKey> key) {

  static final WireCodec<SendCall> CODEC = new WireCodec<>(SendCall::write, SendCall::read);
  static final WireCodec<SentOnce> RESULT_CODEC =
      new WireCodec<>(SendCall::writeResult, SendCall::readResult);

  private static final int STORED = 0;
  private static final int OTHER_MESSAGE = 1;
  private static final int DELETED = 2;

  /** Returns a copy that stays valid when the request's buffer is released. */
  public SendCall withCopiedBody() {
    return new SendCall(
        request.toBuilder()
            .contents(request.propertiesText(), ByteBuffer.wrap(WireCodec.bytesOf(request.body())))
            .build(),
        key);
  }

  /** Returns a copy that names the queue and the layout's version. */
  public SendCall to(TopicLayout.Target target) {
    return new SendCall(
        request.toBuilder().queue(target.queue()).layoutVersion(target.version()).build(), key);
  }

  CompletionStage<SentOnce> run(HttpCaller caller) {
    SendServices sending = caller.services().sending();
    return key.isPresent()
        ? sending.sendOnce(request, key.get())
        : sending.send(request).thenApply(receipt -> new SentOnce.Stored(receipt, false));
  }

  /** Writes the fields that HTTP clients can set. */
  private void write(ByteWriter out) {
    out.text(request.topic()).text(request.producerGroup()).text(request.clientId());
    WireCodec.writeAddress(request.bornHost(), out);
    out.int64(request.bornTimeMs())
        .int32(request.queue())
        .int32(request.layoutVersion())
        .text(request.propertiesText())
        .bytes(WireCodec.bytesOf(request.body()))
        .optional(key, (it, _) -> out.text(it.text()).int32(it.number()));
  }

  private static SendCall read(ByteReader in) {
    return new SendCall(
        new SendRequestBuilder(in.text())
            .sender(in.text(), in.text(), WireCodec.readAddress(in), in.int64())
            .queue(in.int32())
            .layoutVersion(in.int32())
            .contents(in.text(), ByteBuffer.wrap(in.bytes()))
            .build(),
        in.optional(_ -> SendKey.of(in.text()).numbered(in.int32())));
  }

  private static void writeResult(SentOnce result, ByteWriter out) {
    switch (result) {
      case SentOnce.Stored(SendReceipt receipt, boolean repeated) ->
          out.int8(STORED)
              .int32(receipt.queue())
              .int64(receipt.queueOffset())
              .list(receipt.positions(), (it, _) -> out.int64(it))
              .text(receipt.uniqueKey())
              .optional(receipt.recallHandle(), (it, _) -> out.text(it))
              .bool(repeated);
      case SentOnce.OtherMessage other -> out.int8(OTHER_MESSAGE).text(other.uniqueKey());
      case SentOnce.Deleted _ -> out.int8(DELETED);
    }
  }

  private static SentOnce readResult(ByteReader in) {
    return switch (in.uint8()) {
      case STORED ->
          new SentOnce.Stored(
              new SendReceipt(
                  in.int32(),
                  in.int64(),
                  in.list(ByteReader::int64),
                  in.text(),
                  in.optional(ByteReader::text)),
              in.bool());
      case OTHER_MESSAGE -> new SentOnce.OtherMessage(in.text());
      case DELETED -> new SentOnce.Deleted();
      default -> throw in.malformed("the result of a send is unknown");
    };
  }
}
