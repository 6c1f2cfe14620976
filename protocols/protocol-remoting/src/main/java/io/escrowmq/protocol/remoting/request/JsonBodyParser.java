package io.escrowmq.protocol.remoting.request;

import io.escrowmq.json.reader.JsonObject;
import io.escrowmq.protocol.remoting.wire.FrameLimits;
import io.escrowmq.protocol.remoting.wire.LenientJsonParser;
import io.escrowmq.protocol.remoting.wire.ProtocolException;
import io.escrowmq.protocol.remoting.wire.ProtocolException.Fault;
import java.nio.ByteBuffer;

/** Parses JSON bodies and enforces their size limit. */
record JsonBodyParser(FrameLimits limits) {

  /** Parses the body of a request as a JSON object. The buffer is not modified. */
  JsonObject object(ByteBuffer body, int code) {
    return object(body, "the body of request " + code);
  }

  /** Parses a body as a JSON object; {@code what} names the body in error messages. */
  JsonObject object(ByteBuffer body, String what) {
    if (body.remaining() > limits.maxJsonBodyBytes()) {
      throw new ProtocolException(
          Fault.BAD_BODY,
          "%s has %s bytes, more than the %s allowed"
              .formatted(what, body.remaining(), limits.maxJsonBodyBytes()));
    }
    byte[] utf8 = new byte[body.remaining()];
    body.duplicate().get(utf8);
    return LenientJsonParser.object(utf8, what);
  }
}
