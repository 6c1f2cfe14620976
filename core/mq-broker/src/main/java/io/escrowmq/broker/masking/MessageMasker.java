package io.escrowmq.broker.masking;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escrowmq.broker.messages.PropertyTrimmer;
import io.escrowmq.codec.CompressionFormat;
import io.escrowmq.codec.ZlibCodec;
import io.escrowmq.spi.protocol.letters.ConsumerFailure;
import io.escrowmq.spi.protocol.messages.MaskedCopy;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.MessageFormat;
import io.escrowmq.spi.storage.MessageProperties;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** Builds the {@link MaskedCopy} of a message. Stateless. */
final class MessageMasker {
  /**
   * Marks a stream's dead letter whose body is an intermediate event, in which fields may have
   * other names.
   */
  private static final String STREAM_ROUTE = "EMQ_STREAM_ROUTE";

  /** The properties of failed messages that may quote the body. */
  private static final List<String> QUOTING_PROPERTIES =
      List.of(ConsumerFailure.MESSAGE_PROPERTY, "EMQ_STREAM_CAUSE", STREAM_ROUTE);

  /** A producer's checksum, with which guesses of a masked value could be tested. */
  private static final String CHECKSUM = "__CRC32#";

  private static final int MAX_BODY_BYTES = 4 << 20;

  private MessageMasker() {}

  /** Returns a copy with the fields masked, or without a body if the body cannot be parsed. */
  static Message mask(Message message, Set<String> fields) {
    if (message.bodyLength() == 0) {
      return copy(message, "", MaskedCopy.FIELDS);
    }
    return text(message)
        .filter(_ -> message.property(STREAM_ROUTE).isEmpty() && !LateRows.isStreamEvent(message))
        .flatMap(new JsonMasker(fields)::mask)
        .map(masked -> copy(message, masked, MaskedCopy.FIELDS))
        .orElseGet(() -> copy(message, "", MaskedCopy.NOT_JSON));
  }

  /** Returns a copy without the body. */
  static Message withhold(Message message) {
    return copy(message, "", MaskedCopy.NO_PERMISSION);
  }

  /**
   * Returns the body as text; empty if the body is not UTF-8, cannot be decompressed or is too
   * large.
   */
  private static Optional<String> text(Message message) {
    try {
      ByteBuffer body =
          (message.systemFlag() & MessageFormat.FLAG_COMPRESSED) == 0
              ? message.body()
              : ByteBuffer.wrap(CompressionFormat.ZLIB.prefix(message.body(), MAX_BODY_BYTES + 1));
      return body.remaining() > MAX_BODY_BYTES
          ? Optional.empty()
          : Optional.of(UTF_8.newDecoder().decode(body).toString());
    } catch (IOException _) {
      return Optional.empty();
    }
  }

  private static Message copy(Message message, String body, MaskedCopy kind) {
    Map<String, String> properties = MessageProperties.parse(message.propertiesText());
    QUOTING_PROPERTIES.forEach(name -> properties.replace(name, MaskedCopy.WITHHELD_TEXT));
    properties.remove(CHECKSUM);
    properties.put(MaskedCopy.PROPERTY, kind.name());
    // A compressed body stays compressed, because readers bound their pages by the stored size.
    boolean compressed =
        (message.systemFlag() & MessageFormat.FLAG_COMPRESSED) != 0 && !body.isEmpty();
    byte[] bytes = body.getBytes(UTF_8);
    return message.toBuilder()
        .systemFlag(
            compressed
                ? message.systemFlag()
                : message.systemFlag() & ~MessageFormat.FLAG_COMPRESSED)
        .body(compressed ? ZlibCodec.compress(bytes) : bytes)
        .propertiesText(PropertyTrimmer.trim(MessageProperties.format(properties), message.topic()))
        .build()
        .stamped(message.queueOffset(), message.position(), message.storeTimeMs());
  }
}
