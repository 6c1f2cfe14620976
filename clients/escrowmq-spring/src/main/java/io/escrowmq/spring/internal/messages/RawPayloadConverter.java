package io.escrowmq.spring.internal.messages;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.InputStream;
import java.io.OutputStream;
import java.io.Reader;
import java.io.Writer;
import java.nio.Buffer;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.Charset;
import java.nio.charset.CodingErrorAction;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.springframework.core.io.InputStreamSource;
import org.springframework.core.io.buffer.DataBuffer;
import org.springframework.messaging.Message;
import org.springframework.messaging.MessageHeaders;
import org.springframework.messaging.converter.MessageConversionException;
import org.springframework.messaging.converter.MessageConverter;
import org.springframework.messaging.support.GenericMessage;
import org.springframework.util.InvalidMimeTypeException;
import org.springframework.util.MimeType;
import org.springframework.util.MimeTypeUtils;

/**
 * Converts bytes and text, whatever their content type. Text uses the charset of the content type,
 * or else UTF-8. Stateless.
 */
public final class RawPayloadConverter implements MessageConverter {

  /**
   * Sources of bytes or text, for which a JSON mapper would write getters instead of the content.
   */
  private static final List<Class<?>> SOURCES =
      List.of(
          InputStream.class,
          OutputStream.class,
          Reader.class,
          Writer.class,
          Buffer.class,
          InputStreamSource.class,
          DataBuffer.class);

  /** Marks the body of a buffer whose bytes merely look like {@link #QUOTED_BASE64}. */
  private static final String RAW_HEADER = "ESCROW_RAW";

  /** The JSON form of a buffer, which older releases send. */
  private static final Pattern QUOTED_BASE64 = Pattern.compile("\"[A-Za-z0-9+/]*+={0,2}\"");

  @Override
  public @Nullable Object fromMessage(Message<?> message, Class<?> type) {
    if (!(message.getPayload() instanceof byte[] body)) {
      return null;
    }
    if (type == String.class || type == CharSequence.class) {
      return isJsonString(body, message.getHeaders()) ? null : decode(body, message.getHeaders());
    }
    if (type == StringBuilder.class || type == StringBuffer.class) {
      return textBuffer(decode(body, message.getHeaders()), type);
    }
    if (type == ByteBuffer.class) {
      return isJsonBuffer(body, message.getHeaders()) ? null : ByteBuffer.wrap(body);
    }
    return type == byte[].class ? body : null;
  }

  /** Returns null for a JSON string, which is the form that older releases send. */
  @SuppressWarnings({"UnnecessaryStringBuilder", "JdkObsolete"}) // the listener chooses the type
  private static @Nullable Object textBuffer(String text, Class<?> type) {
    if (text.startsWith("\"") && text.endsWith("\"")) {
      return null;
    }
    return type == StringBuilder.class ? new StringBuilder(text) : new StringBuffer(text);
  }

  /** Whether the JSON converter must decode the body of a buffer. */
  private static boolean isJsonBuffer(byte[] body, MessageHeaders headers) {
    return body.length % 4 == 2
        && body[0] == '"'
        && !headers.containsKey(RAW_HEADER)
        && (!headers.containsKey(MessageHeaders.CONTENT_TYPE) || isJsonString(body, headers))
        && QUOTED_BASE64.matcher(new String(body, UTF_8)).matches();
  }

  /** Whether the body is a string in quotes, which the JSON converter removes. */
  private static boolean isJsonString(byte[] body, MessageHeaders headers) {
    return body.length > 0
        && body[0] == '"'
        && contentType(headers)
            .filter(MimeTypeUtils.APPLICATION_JSON::equalsTypeAndSubtype)
            .isPresent();
  }

  private static String decode(byte[] body, MessageHeaders headers) {
    Charset charset = charset(headers);
    if (headers.containsKey("DLQ_ORIGIN_TOPIC")) {
      // A method for dead letters takes a String to see the messages that could not be read.
      return new String(body, charset);
    }
    try {
      return charset.newDecoder().decode(ByteBuffer.wrap(body)).toString();
    } catch (CharacterCodingException e) {
      throw new MessageConversionException(
          "the payload is not text in "
              + charset
              + ". Read it as byte[], or send its charset in the header contentType",
          e);
    }
  }

  @Override
  public @Nullable Message<?> toMessage(Object payload, @Nullable MessageHeaders headers) {
    byte[] body = bytesOf(payload, headers == null ? SentPayload.NO_HEADERS : headers);
    if (body == null) {
      return null;
    }
    return payload instanceof ByteBuffer && isJsonBuffer(body, SentPayload.NO_HEADERS)
        ? new GenericMessage<>(body, Map.of(RAW_HEADER, "true"))
        : new GenericMessage<>(body, SentPayload.NO_HEADERS);
  }

  private static byte @Nullable [] bytesOf(Object payload, MessageHeaders headers) {
    if (payload instanceof byte[] bytes) {
      return bytes;
    }
    if (payload instanceof ByteBuffer buffer) {
      return remaining(buffer);
    }
    if (payload instanceof CharSequence text
        && (text instanceof String || text instanceof Appendable)) {
      return encode(text, charset(headers));
    }
    for (Class<?> source : SOURCES) {
      if (source.isInstance(payload)) {
        throw new MessageConversionException(
            "a "
                + payload.getClass().getName()
                + " cannot be a payload. Send its content as byte[] or String");
      }
    }
    return null;
  }

  private static byte[] encode(CharSequence text, Charset charset) {
    try {
      // Half of a surrogate pair, as in a truncated text, is replaced as in String.getBytes.
      return remaining(
          charset
              .newEncoder()
              .onMalformedInput(CodingErrorAction.REPLACE)
              .encode(CharBuffer.wrap(text.toString().toCharArray())));
    } catch (CharacterCodingException e) {
      throw new MessageConversionException(
          "the payload has a character that "
              + charset
              + " cannot encode. Correct the text, or send byte[]",
          e);
    }
  }

  private static byte[] remaining(ByteBuffer buffer) {
    byte[] bytes = new byte[buffer.remaining()];
    buffer.duplicate().get(bytes);
    return bytes;
  }

  private static Charset charset(MessageHeaders headers) {
    return contentType(headers).map(MimeType::getCharset).orElse(UTF_8);
  }

  private static Optional<MimeType> contentType(MessageHeaders headers) {
    try {
      return Optional.ofNullable(headers.get(MessageHeaders.CONTENT_TYPE))
          .map(it -> MimeType.valueOf(it.toString()));
    } catch (InvalidMimeTypeException e) {
      return Optional.empty(); // a label such as "json", which names no charset
    }
  }
}
