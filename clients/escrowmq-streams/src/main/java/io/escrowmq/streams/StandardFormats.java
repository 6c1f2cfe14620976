package io.escrowmq.streams;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escrowmq.codec.ByteReader;
import io.escrowmq.codec.ByteWriter;
import io.escrowmq.light.internal.PropertyCodec;
import io.escrowmq.stream.coordinator.ReadEvents;
import io.escrowmq.streams.internal.MessageParts;
import io.escrowmq.streams.runtime.ProcessingContext;
import java.time.Instant;
import java.util.Arrays;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** The formats that need no library. */
final class StandardFormats {
  static final Format<String> TEXT =
      new OfFunctions<>(StandardFormats::utf8, StandardFormats::text);
  static final Format<Long> LONGS =
      new OfFunctions<>(it -> utf8(it.toString()), it -> Long.valueOf(text(it).strip()));
  static final Format<Double> DOUBLES =
      new OfFunctions<>(it -> utf8(it.toString()), it -> Double.valueOf(text(it)));
  static final Format<byte[]> BYTES = new OfFunctions<>(byte[]::clone, byte[]::clone);

  private StandardFormats() {}

  record OfFunctions<V>(Function<V, byte[]> encoder, Function<byte[], V> decoder)
      implements Format<V> {
    @Override
    public byte[] encode(V value) {
      return encoder.apply(value);
    }

    @Override
    public V decode(byte[] bytes) {
      return decoder.apply(bytes);
    }
  }

  /**
   * The format of a value together with its ordering key, tag, keys and properties. When such a
   * value is sent to a topic, the metadata becomes that of the message instead of being part of the
   * body.
   */
  record OfMessages<V>(Format<V> values) implements Format<StreamMessage<V>> {
    OfMessages {
      if (hasMetadata(values)) {
        throw new IllegalArgumentException(
            "the body of a message cannot be a message; pass the format of the body");
      }
    }

    @Override
    public byte[] encode(StreamMessage<V> message) {
      V value = message.value();
      return new MessageParts(
              message.orderingKey(),
              MessageParts.properties(message.tag(), message.keys(), message.properties()),
              value == null ? new byte[0] : values.encode(value))
          .bytes();
    }

    @Override
    public StreamMessage<V> decode(byte[] bytes) {
      MessageParts parts = MessageParts.of(bytes);
      return new StreamMessage<>(
          parts.orderingKey(),
          parts.tag(),
          parts.keys(),
          parts.userProperties(),
          parts.body().length == 0 ? null : decodedInput(values, parts.body()));
    }
  }

  /** The format of messages with their id and times ({@code docs/internals/formats/streams.md}). */
  record OfInputs<V>(OfMessages<V> messages) implements Format<InputMessage<V>> {
    private static final int VERSION = 1;

    private static byte[] bytes(String id, long sentMs, long arrivedMs, byte[] message) {
      return new ByteWriter(message.length + 64)
          .number(VERSION)
          .text(id)
          .number(sentMs)
          .number(arrivedMs)
          .raw(message)
          .toArray();
    }

    @Override
    public byte[] encode(InputMessage<V> input) {
      return bytes(
          input.id(),
          input.sent().toEpochMilli(),
          input.arrived().toEpochMilli(),
          messages.encode(input.message()));
    }

    @Override
    public InputMessage<V> decode(byte[] bytes) {
      ByteReader in = new ByteReader(bytes).version(VERSION);
      return new InputMessage<>(
          in.text(),
          Instant.ofEpochMilli(in.number()),
          Instant.ofEpochMilli(in.number()),
          messages.decode(in.rest()));
    }
  }

  static boolean hasMetadata(Format<?> format) {
    return isMessage(format) || format instanceof OfInputs<?>;
  }

  /** Returns the body format that a format with metadata wraps, or any other format unchanged. */
  static Format<?> bodyOf(Format<?> format) {
    if (format instanceof OfInputs<?> inputs) {
      return inputs.messages().values();
    }
    return format instanceof OfMessages<?> messages ? messages.values() : format;
  }

  /**
   * Splits a value in a format that {@linkplain #hasMetadata has metadata} into the parts to send.
   */
  static MessageParts parts(Format<?> format, byte[] value) {
    return MessageParts.of(
        isMessage(format)
            ? value
            : Format.message(BYTES).encode(Format.input(BYTES).decode(value).message()));
  }

  static boolean isMessage(Format<?> format) {
    return format instanceof OfMessages<?>;
  }

  /**
   * Returns the bytes to pass to the format's {@code decode} for the current input message: the
   * body, combined with the message's metadata if the format has metadata.
   */
  static byte[] input(Format<?> format, byte[] body, ProcessingContext context) {
    if (format instanceof OfInputs<?>) {
      ReadEvents.Event event = context.message();
      return OfInputs.bytes(
          PropertyCodec.find(event.properties(), PropertyCodec.ID).orElse(""),
          event.bornMs(),
          event.storedMs(),
          MessageParts.ofInput(body, context).bytes());
    }
    return isMessage(format) ? MessageParts.ofInput(body, context).bytes() : body;
  }

  /** Serializes an event as a message, which has metadata only if the format has. */
  static <V> MessageParts toMessage(Format<V> format, V value) {
    byte[] bytes = format.encode(value);
    return hasMetadata(format) ? parts(format, bytes) : new MessageParts("", "", bytes);
  }

  /** Sends an event to a topic. */
  static <V> void send(String topic, Format<V> format, V value, ProcessingContext context) {
    if (hasMetadata(format)) {
      parts(format, format.encode(value)).send(topic, context);
    } else {
      context.send(topic, format.encode(value));
    }
  }

  private static byte[] utf8(String text) {
    return text.getBytes(UTF_8);
  }

  private static String text(byte[] bytes) {
    String text = new String(bytes, UTF_8);
    if (text.indexOf('\uFFFD') >= 0 && !Arrays.equals(utf8(text), bytes)) {
      throw new IllegalArgumentException(
          "the bytes are not UTF-8 (they may be UTF-16 or a legacy code page); configure"
              + " the sender to use UTF-8");
    }
    return text.startsWith("\uFEFF") ? text.substring(1) : text;
  }

  /** Rejects a null result of an application's function or format. */
  static <V> V requirePresent(@Nullable V value, String description) {
    if (value == null) {
      throw new IllegalArgumentException(description + " is null");
    }
    return value;
  }

  /**
   * Decodes an event of an input stream. If the format rejects an empty body, the exception
   * explains how to read tombstones.
   */
  static <V> V decodedEvent(Format<V> format, byte[] bytes) {
    try {
      return decodedInput(format, bytes);
    } catch (RuntimeException e) {
      if (bytes.length > 0) {
        throw e;
      }
      throw new IllegalArgumentException(
          "the message is empty, like the tombstone of a deleted row; read the topic with table(),"
              + " or in Format.message(..), where an empty message has the value null",
          e);
    }
  }

  /** Decodes bytes that the application has stored, perhaps with an earlier version of a class. */
  static <V> V decoded(Format<V> format, byte[] bytes) {
    return decodedInput(withJson(format, JsonFormat::forState), bytes);
  }

  /** Returns the format for the current input message, whose sender may have described its JSON. */
  static <V> Format<V> forInput(Format<V> format, ProcessingContext context) {
    return withJson(format, json -> json.forMessage(context.message().properties()));
  }

  @SuppressWarnings("unchecked") // each case returns a format of the type that it has matched
  private static <V> Format<V> withJson(
      Format<V> format, Function<JsonFormat<?>, Format<?>> change) {
    return switch (format) {
      case JsonFormat<V> json -> (Format<V>) change.apply(json);
      case OfMessages<?> it when it.values() instanceof JsonFormat<?> json ->
          (Format<V>) new OfMessages<>(change.apply(json));
      case OfInputs<?> it when it.messages().values() instanceof JsonFormat<?> json ->
          (Format<V>) new OfInputs<>(new OfMessages<>(change.apply(json)));
      default -> format;
    };
  }

  /** Decodes bytes that another program has sent. */
  static <V> V decodedInput(Format<V> format, byte[] bytes) {
    return requirePresent(format.decode(bytes), "the value that the format decoded");
  }
}
