package io.escrowmq.light.internal.outbox;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escrowmq.light.internal.outbox.OutboxBrokers.Message;
import io.escrowmq.light.internal.outbox.OutboxBrokers.Refusal;
import java.io.ByteArrayOutputStream;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;

/**
 * Encodes batches and decodes refusals, as {@code docs/internals/formats/outbox.md} specifies.
 * Stateless.
 */
final class OutboxCodec {

  private static final int MESSAGE_HEADER_BYTES = 4 * Integer.BYTES + Long.BYTES;

  /** Bounds a source of 127 ASCII characters together with its numbers. */
  private static final int MAX_RECONCILIATION_ITEM_BYTES = 168;

  /** Keeps a report of the most rows within one frame. */
  private static final int MAX_ROW_TEXT_CHARS = 500;

  private static final int MAX_ROW_BYTES = 5 * (Short.BYTES + 3 * MAX_ROW_TEXT_CHARS) + Long.BYTES;

  private OutboxCodec() {}

  static byte[] encodeRejectedRows(List<OutboxBrokers.RejectedRow> rows) {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    out.writeBytes(ByteBuffer.allocate(Short.BYTES).putShort((short) rows.size()).array());
    ByteBuffer encoded = ByteBuffer.allocate(MAX_ROW_BYTES);
    for (OutboxBrokers.RejectedRow row : rows) {
      encoded.clear();
      for (String text : List.of(row.messageId(), row.topic(), row.keys(), row.orderingKey())) {
        putText(encoded, shortened(text));
      }
      putText(encoded.putLong(row.createdAtMs()), shortened(row.reason()));
      out.write(encoded.array(), 0, encoded.position());
    }
    return out.toByteArray();
  }

  private static String shortened(String text) {
    return text.substring(0, Math.min(text.length(), MAX_ROW_TEXT_CHARS));
  }

  static byte[] encodeReconciliation(OutboxBrokers.Reconciliation request) {
    int items = 1 + request.batches().size() + request.losses().size();
    ByteBuffer out = ByteBuffer.allocate(items * MAX_RECONCILIATION_ITEM_BYTES);
    putText(out.putLong(request.sequence()), request.origin()).putLong(request.keepSentMs());
    out.putShort((short) request.batches().size());
    for (OutboxBrokers.SentBatch batch : request.batches()) {
      putText(out, batch.source()).putLong(batch.sequence()).putLong(batch.fingerprint());
    }
    out.put((byte) request.losses().size());
    for (OutboxBrokers.Loss loss : request.losses()) {
      putText(out.put(loss.kind().code), loss.source()).putLong(loss.sequence());
      out.putLong(loss.fromMs()).putLong(loss.toMs()).putLong(loss.messages());
    }
    return Arrays.copyOf(out.array(), out.position());
  }

  private static ByteBuffer putText(ByteBuffer out, String text) {
    byte[] bytes = text.getBytes(UTF_8);
    return out.putShort((short) bytes.length).put(bytes);
  }

  static byte[] encodeBatch(ByteBuffer identity, List<Message> messages) {
    byte[][] topics = new byte[messages.size()][];
    byte[][] properties = new byte[messages.size()][];
    int size = 2 * Integer.BYTES + identity.remaining();
    for (int i = 0; i < topics.length; i++) {
      Message message = messages.get(i);
      topics[i] = message.topic().getBytes(UTF_8);
      properties[i] = message.properties().getBytes(UTF_8);
      size +=
          MESSAGE_HEADER_BYTES
              + topics[i].length
              + properties[i].length
              + message.body().remaining();
    }
    ByteBuffer out = ByteBuffer.allocate(size);
    out.putInt(identity.remaining()).put(identity.duplicate()).putInt(topics.length);
    for (int i = 0; i < topics.length; i++) {
      Message message = messages.get(i);
      out.putInt(topics[i].length).put(topics[i]).putInt(message.queue()).putLong(message.bornMs());
      out.putInt(properties[i].length).put(properties[i]);
      out.putInt(message.body().remaining()).put(message.body().duplicate());
    }
    return out.array();
  }

  /** Throws {@link IllegalArgumentException} if the body is malformed. */
  static List<Refusal> decodeRefusals(ByteBuffer body, int batchSize) {
    ByteBuffer in = body.duplicate();
    List<Refusal> refusals = new ArrayList<>();
    try {
      for (int left = in.getInt(); left > 0; left--) {
        int index = Objects.checkIndex(in.getInt(), batchSize);
        boolean permanent = in.get() != 0;
        byte[] reason = new byte[Short.toUnsignedInt(in.getShort())];
        in.get(reason);
        refusals.add(new Refusal(index, permanent, new String(reason, UTF_8)));
      }
    } catch (BufferUnderflowException | IndexOutOfBoundsException e) {
      throw new IllegalArgumentException("the broker's list of refused messages is malformed", e);
    }
    return refusals;
  }
}
