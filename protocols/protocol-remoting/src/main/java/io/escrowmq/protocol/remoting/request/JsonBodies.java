package io.escrowmq.protocol.remoting.request;

import io.escrowmq.json.reader.JsonObject;
import io.escrowmq.protocol.remoting.wire.FrameLimits;
import io.escrowmq.protocol.remoting.wire.JsonText;
import io.escrowmq.protocol.remoting.wire.ProtocolException;
import io.escrowmq.protocol.remoting.wire.ProtocolException.Fault;
import java.nio.ByteBuffer;

/** Bodies that are JSON, up to the length that is allowed. */
record JsonBodies(FrameLimits limits) {

  /** The object that the body of a request is; the body stays as it was. */
  JsonObject object(ByteBuffer body, int code) {
    return object(body, "the body of request " + code);
  }

  /** The object that the body is. */
  JsonObject object(ByteBuffer body, String what) {
    if (body.remaining() > limits.maxJsonBodyBytes()) {
      throw new ProtocolException(
          Fault.BAD_BODY,
          "%s has %s bytes, more than the %s allowed"
              .formatted(what, body.remaining(), limits.maxJsonBodyBytes()));
    }
    byte[] utf8 = new byte[body.remaining()];
    body.duplicate().get(utf8);
    return JsonText.object(utf8, what);
  }
}
