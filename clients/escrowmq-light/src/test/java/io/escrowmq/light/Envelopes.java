package io.escrowmq.light;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escrowmq.light.internal.MessageView;
import io.escrowmq.light.internal.PulledMessages;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.zip.CRC32;

/** Wraps the payloads of record batches as a broker does for a pull response. */
final class Envelopes {

  static final long POSITION = 4_096;
  static final String PROPERTIES = "CLUSTER\u0001c\u0002";

  private Envelopes() {}

  /** Returns one envelope of topic "t" around any bytes. */
  static byte[] around(ByteBuffer payload, long offset, long bornMs) {
    CRC32 crc = new CRC32();
    crc.update(payload.duplicate());
    ByteBuffer out = ByteBuffer.allocate(93 + payload.remaining() + PROPERTIES.length());
    out.putInt(out.capacity()).putInt(0xDAA320B1).putInt((int) crc.getValue() & Integer.MAX_VALUE);
    out.putLong(20, offset).putLong(28, POSITION).putLong(40, bornMs).position(84);
    out.putInt(payload.remaining()).put(payload.duplicate()).putShort((short) 1).put((byte) 't');
    return out.putShort((short) PROPERTIES.length()).put(PROPERTIES.getBytes(UTF_8)).array();
  }

  /** Returns the envelopes for the body of a send request, from offset 0 on. */
  static ByteBuffer of(ByteBuffer payloads, long bornMs) {
    ByteArrayOutputStream all = new ByteArrayOutputStream();
    int offset = 0;
    for (int at = 0; at < payloads.limit(); at += payloads.getInt(at)) {
      all.writeBytes(around(payloads.slice(at, payloads.getInt(at)), offset, bornMs));
      offset += payloads.getShort(at + 6);
    }
    return ByteBuffer.wrap(all.toByteArray());
  }

  static List<MessageView> messagesOf(ByteBuffer payloads, long bornMs) {
    return PulledMessages.decode(of(payloads, bornMs), 0, Long.MAX_VALUE, Integer.MAX_VALUE, 1)
        .messages();
  }
}
