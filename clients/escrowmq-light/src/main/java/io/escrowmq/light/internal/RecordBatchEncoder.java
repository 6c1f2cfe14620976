package io.escrowmq.light.internal;

import static io.escrowmq.light.internal.RecordBatchFormat.HEADER_BYTES;
import static io.escrowmq.light.internal.RecordBatchFormat.MAX_ENTRIES;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.zip.Deflater;
import org.jspecify.annotations.Nullable;

/**
 * Encodes the body of a {@link ProtocolCodes#SEND_RECORD_BATCHES} request, and gives the messages
 * their ids. Each body is copied once.
 */
public final class RecordBatchEncoder {

  /** The maximum size of the entries and bodies in one record batch, without its header. */
  static final int MAX_CONTENT_BYTES = RecordBatchFormat.MAX_BYTES - HEADER_BYTES;

  private static final int MAX_PAYLOADS = 16;

  /**
   * The maximum size of a request body. It is below 512 KiB, because G1 may allocate a larger array
   * outside the young generation.
   */
  private static final int MAX_REQUEST_BYTES = 480 << 10;

  /**
   * The maximum size of an entry's varints: up to 3 bytes each for the body length and the
   * properties length, and up to 10 bytes for the timestamp delta.
   */
  private static final int MAX_ENTRY_OVERHEAD_BYTES = 16;

  private final byte[] out;
  private final long baseMs;
  private final MessageIdGenerator ids;
  private int at;

  /**
   * Adds up the encoded size of the messages for one request. If a list of messages fits, every
   * subset of the list fits too, so the list can later be split by queue.
   */
  static final class RequestSize {
    private int payloads = 1;
    private int entries;
    private int payloadBytes;
    private int requestBytes;

    /** Counts a message. Returns false and changes nothing if the message does not fit. */
    boolean tryAdd(QueuedSend send) {
      int bytes = maxEntryBytes(send);
      boolean overflows = entries == MAX_ENTRIES || payloadBytes + bytes > MAX_CONTENT_BYTES;
      if (requestBytes + bytes > MAX_REQUEST_BYTES || (overflows && payloads == MAX_PAYLOADS)) {
        return false;
      }
      if (overflows) {
        payloads++;
        entries = 0;
        payloadBytes = 0;
      }
      entries++;
      payloadBytes += bytes;
      requestBytes += bytes;
      return true;
    }
  }

  /**
   * The division of a request's messages into payloads.
   *
   * @param ends the index after the last message of each payload
   * @param sizeBytes the exact size of all payloads before compression
   */
  private record PayloadPlan(List<Integer> ends, int sizeBytes) {

    static PayloadPlan of(List<? extends QueuedSend> sends, long baseMs) {
      List<Integer> ends = new ArrayList<>();
      int sizeBytes = 0;
      int from = 0;
      int payloadBytes = 0;
      for (int i = 0; i < sends.size(); i++) {
        QueuedSend send = sends.get(i);
        int bytes = maxEntryBytes(send);
        if (i > from && (i - from == MAX_ENTRIES || payloadBytes + bytes > MAX_CONTENT_BYTES)) {
          ends.add(i);
          from = i;
          payloadBytes = 0;
        }
        payloadBytes += bytes;
        sizeBytes += entryBytes(send, baseMs);
      }
      ends.add(sends.size());
      return new PayloadPlan(ends, sizeBytes + ends.size() * HEADER_BYTES);
    }
  }

  private RecordBatchEncoder(int sizeBytes, long baseMs, MessageIdGenerator ids) {
    this.out = new byte[sizeBytes];
    this.baseMs = baseMs;
    this.ids = ids;
  }

  static int maxEntryBytes(QueuedSend send) {
    return MAX_ENTRY_OVERHEAD_BYTES + send.properties.length + send.body.length;
  }

  /**
   * Encodes messages that fit into one request as consecutive record batches (payloads). The
   * request's {@code bornTimestamp} must be the first message's send time, because the entries
   * store their times relative to it.
   *
   * @param compress whether to compress each payload's bodies, if that makes them smaller
   */
  public static byte[] encode(
      List<? extends QueuedSend> sends, MessageIdGenerator ids, boolean compress) {
    long baseMs = sends.get(0).bornMs();
    PayloadPlan plan = PayloadPlan.of(sends, baseMs);
    int sizeBytes = plan.sizeBytes();
    RecordBatchEncoder encoder = new RecordBatchEncoder(sizeBytes, baseMs, ids);
    Deflater deflater = compress ? new Deflater(Deflater.BEST_SPEED) : null;
    try {
      int from = 0;
      for (int to : plan.ends()) {
        encoder.putPayload(sends, from, to, deflater);
        from = to;
      }
    } finally {
      if (deflater != null) {
        deflater.end();
      }
    }
    return encoder.at == sizeBytes ? encoder.out : Arrays.copyOf(encoder.out, encoder.at);
  }

  private static int entryBytes(QueuedSend send, long baseMs) {
    long deltaMs = send.bornMs() - baseMs;
    return varintBytes(send.body.length)
        + varintBytes((long) send.properties.length << RecordBatchFormat.PROPERTIES_SHIFT)
        + (deltaMs == 0 ? 0 : varintBytes(zigzag(deltaMs)))
        + send.properties.length
        + send.body.length;
  }

  private void putPayload(
      List<? extends QueuedSend> sends, int from, int to, @Nullable Deflater deflater) {
    int start = at;
    ByteBuffer header = ByteBuffer.wrap(out, start, HEADER_BYTES).slice();
    String stem = ids.nextBlock(header.position(RecordBatchFormat.FIRST_ID_AT));
    at += HEADER_BYTES;
    for (int i = from; i < to; i++) {
      sends.get(i).setId(stem, i - from);
      putEntry(sends.get(i));
    }
    int bodiesAt = at;
    for (int i = from; i < to; i++) {
      put(sends.get(i).body);
    }
    int bodiesBytes = at - bodiesAt;
    int codec = deflater != null && compress(bodiesAt, deflater) ? RecordBatchFormat.CODEC_ZLIB : 0;
    header
        .position(0)
        .putInt(at - start)
        .put((byte) RecordBatchFormat.VERSION)
        .put((byte) (RecordBatchFormat.SEQUENTIAL_IDS | codec))
        .putShort((short) (to - from))
        .putInt(bodiesAt - start - HEADER_BYTES)
        .putInt(bodiesBytes);
  }

  private void putEntry(QueuedSend send) {
    long deltaMs = send.bornMs() - baseMs;
    putVarint(send.body.length);
    putVarint(
        ((long) send.properties.length << RecordBatchFormat.PROPERTIES_SHIFT)
            | (deltaMs == 0 ? 0 : RecordBatchFormat.HAS_TIME_DELTA));
    if (deltaMs != 0) {
      putVarint(zigzag(deltaMs));
    }
    if (send.properties.length > 0) {
      put(send.properties);
    }
  }

  /** Replaces the bodies by their compressed form. Returns false if that form is not smaller. */
  private boolean compress(int bodiesAt, Deflater deflater) {
    byte[] compressed = new byte[at - bodiesAt];
    deflater.reset();
    deflater.setInput(out, bodiesAt, compressed.length);
    deflater.finish();
    int bytes = 0;
    while (!deflater.finished() && bytes < compressed.length) {
      bytes += deflater.deflate(compressed, bytes, compressed.length - bytes);
    }
    if (bytes == compressed.length) {
      return false;
    }
    System.arraycopy(compressed, 0, out, bodiesAt, bytes);
    at = bodiesAt + bytes;
    return true;
  }

  private void put(byte[] bytes) {
    System.arraycopy(bytes, 0, out, at, bytes.length);
    at += bytes.length;
  }

  private void putVarint(long value) {
    long rest = value;
    while ((rest & ~0x7FL) != 0) {
      out[at++] = (byte) (rest | 0x80);
      rest >>>= 7;
    }
    out[at++] = (byte) rest;
  }

  private static int varintBytes(long value) {
    return (Long.SIZE + 6 - Long.numberOfLeadingZeros(value | 1)) / 7;
  }

  private static long zigzag(long value) {
    return (value << 1) ^ (value >> (Long.SIZE - 1));
  }
}
