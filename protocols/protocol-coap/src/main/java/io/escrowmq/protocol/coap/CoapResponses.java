package io.escrowmq.protocol.coap;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escrowmq.codec.HashFunctions;
import io.escrowmq.device.topics.messages.DeviceMessage;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.protocol.tracing.TraceContext;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import org.eclipse.californium.core.coap.CoAP;
import org.eclipse.californium.core.coap.MediaTypeRegistry;
import org.eclipse.californium.core.coap.Response;

/** Builds CoAP responses. Stateless. */
final class CoapResponses {

  private static final int MAX_TEXT_CHARS = 400;
  private static final int RETRY_SECONDS = 2;
  private static final int ETAG_BYTES = 8;

  /**
   * The maximum size of one option. {@code DESCRIPTION_BYTES} limits the total size of the options
   * with a message's path and properties, so that a datagram still has room for a block.
   */
  private static final int OPTION_BYTES = 255;

  private static final int DESCRIPTION_BYTES = 400;

  private CoapResponses() {}

  static Response text(CoAP.ResponseCode code, String text) {
    Response response = new Response(code);
    response.setPayload(text.substring(0, Math.min(text.length(), MAX_TEXT_CHARS)));
    if (code == CoAP.ResponseCode.SERVICE_UNAVAILABLE
        || code == CoAP.ResponseCode.TOO_MANY_REQUESTS) {
      response.getOptions().setMaxAge(RETRY_SECONDS);
    }
    return response;
  }

  static Response of(BrokerException refusal) {
    return text(codeOf(refusal.code()), refusal.describe());
  }

  static CoAP.ResponseCode codeOf(ErrorCode code) {
    return switch (code) {
      case NO_PERMISSION -> CoAP.ResponseCode.FORBIDDEN;
      case TOPIC_NOT_FOUND, GROUP_NOT_FOUND, MESSAGE_NOT_FOUND -> CoAP.ResponseCode.NOT_FOUND;
      case ILLEGAL_OPERATION -> CoAP.ResponseCode.CONFLICT;
      case THROTTLED, OVERLOADED -> CoAP.ResponseCode.TOO_MANY_REQUESTS;
      case STORE_FULL, STORE_UNAVAILABLE, NOT_SERVING, STALE_LAYOUT ->
          CoAP.ResponseCode.SERVICE_UNAVAILABLE;
      case INTERNAL -> CoAP.ResponseCode.INTERNAL_SERVER_ERROR;
      default -> CoAP.ResponseCode.BAD_REQUEST;
    };
  }

  static BrokerException invalid(String problem, String remedy) {
    return new BrokerException(ErrorCode.INVALID_PARAMETER, problem, remedy);
  }

  static boolean fits(DeviceMessage message) {
    return message.payload().remaining() <= CoapSettings.MAX_BODY_BYTES;
  }

  /** Returns a response with a message's payload and content format. */
  static Response of(CoAP.ResponseCode code, DeviceMessage message) {
    if (!fits(message)) {
      return text(
          CoAP.ResponseCode.NOT_IMPLEMENTED,
          ("the message has %s bytes, and the limit for CoAP is %s. Read it with another"
                  + " protocol.")
              .formatted(message.payload().remaining(), CoapSettings.MAX_BODY_BYTES));
    }
    byte[] payload = new byte[message.payload().remaining()];
    message.payload().duplicate().get(payload);
    Response response = new Response(code);
    response.setPayload(payload);
    int format = ContentFormats.formatOf(message.publishProperties().contentType());
    if (format != MediaTypeRegistry.UNDEFINED) {
      response.getOptions().setContentFormat(format);
    }
    return withETag(response);
  }

  /**
   * Adds a digest of the body as ETag, by which a client recognizes the blocks of one body (RFC
   * 7959, section 2.4).
   */
  static Response withETag(Response response) {
    byte[] payload = response.getPayload();
    ByteBuffer content =
        ByteBuffer.allocate(Integer.BYTES + payload.length)
            .putInt(response.getOptions().getContentFormat())
            .put(payload);
    response.getOptions().addETag(Arrays.copyOf(HashFunctions.sha256(content.array()), ETAG_BYTES));
    return response;
  }

  /**
   * Adds a message's path and properties as options; {@code cut=1} indicates that some did not fit.
   * The property {@code traceparent} is added first, so that other properties cannot use up its
   * room.
   */
  static void describe(DeviceMessage message, Response response) {
    List<String> all = new ArrayList<>(List.of("path=" + message.path()));
    message.publishProperties().properties().stream()
        .sorted(Comparator.comparing(it -> !it.name().equals(TraceContext.PARENT)))
        .forEach(it -> all.add(CoapQuery.PROPERTY + it.name() + "=" + it.value()));
    int room = DESCRIPTION_BYTES;
    for (String one : all) {
      int bytes = one.getBytes(UTF_8).length;
      if (bytes <= Math.min(room, OPTION_BYTES)) {
        response.getOptions().addLocationQuery(one);
        room -= bytes + 2;
      }
    }
    if (response.getOptions().getLocationQuery().size() < all.size()) {
      response.getOptions().addLocationQuery("cut=1");
    }
  }
}
