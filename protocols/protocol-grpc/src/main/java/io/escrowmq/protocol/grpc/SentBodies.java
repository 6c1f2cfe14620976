package io.escrowmq.protocol.grpc;

import io.escrowmq.codec.Packing;
import io.escrowmq.protocol.grpc.v2.Code;
import io.escrowmq.protocol.grpc.v2.Encoding;
import io.escrowmq.protocol.grpc.v2.Message;
import java.io.IOException;
import java.nio.ByteBuffer;

/**
 * The plain bodies of one call's messages. Clients of the remoting protocol cannot read what gzip
 * made, so bodies are stored plain. All together are as long as one may be, which is the broker's
 * bound for a batch. One thread at a time.
 */
final class SentBodies {

  private final String topic;
  private final GrpcCaller from;
  private int leftBytes = SettingsAnswer.MAX_BODY_BYTES;
  private boolean allowed;

  SentBodies(String topic, GrpcCaller from) {
    this.topic = topic;
    this.from = from;
  }

  /**
   * A message's body.
   *
   * @throws CallException if it is too long when it is unpacked, or finds no room
   */
  ByteBuffer plain(Message message) {
    ByteBuffer body = message.getBody().asReadOnlyByteBuffer();
    return message.getSystemProperties().getBodyEncoding() == Encoding.GZIP ? unpacked(body) : body;
  }

  private ByteBuffer unpacked(ByteBuffer body) {
    if (!allowed) {
      // First: a few bytes of somebody without the right could cost a lot.
      from.services().topics().requireToSend(topic);
      allowed = true;
    }
    try {
      long length = Packing.GZIP.length(body, leftBytes);
      if (length > leftBytes) {
        throw new CallException(
            Code.MESSAGE_BODY_TOO_LARGE,
            "the bodies of the call have more than "
                + SettingsAnswer.MAX_BODY_BYTES
                + " bytes when they are unpacked");
      }
      from.memory().take(length);
      leftBytes -= (int) length;
      return ByteBuffer.wrap(Packing.GZIP.unpack(body, (int) length));
    } catch (IOException e) {
      throw new CallException(
          Code.MESSAGE_CORRUPTED, "the body is not what gzip gives: " + e.getMessage());
    }
  }
}
