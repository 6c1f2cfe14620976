package io.escrowmq.storage.raft.format;

import io.escrowmq.codec.HashFunctions;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.storage.commitlog.replica.LogChunk;
import io.escrowmq.storage.commitlog.replica.LogChunk.Frames;
import io.escrowmq.storage.commitlog.replica.LogChunk.Segment;
import io.escrowmq.storage.commitlog.replica.LogChunk.Step;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * Encodes a log chunk as members send and store it, big-endian:
 *
 * <pre>
 *  0   4  magic "EMQ" and version 1
 *  4   4  CRC-32C of the rest
 *  8   8  store id
 * 16   8  epoch in which the chunk was proposed
 * 24   8  log position before the chunk
 * 32   8  log position after the chunk
 * 40      steps: 1, length (4), frames; or 2, base (8), capacity (8)
 * </pre>
 */
public final class LogChunkCodec {

  /** The size of the header that precedes the first step. */
  static final int HEADER_BYTES = 40;

  private static final int MAGIC = 'E' << 24 | 'M' << 16 | 'Q' << 8 | 1;
  private static final int CRC_AT = 4;
  private static final int BODY_AT = 8;
  private static final byte FRAMES = 1;
  private static final byte SEGMENT = 2;
  private static final int FRAMES_BYTES = 1 + Integer.BYTES;
  private static final int SEGMENT_BYTES = 1 + 2 * Long.BYTES;

  private LogChunkCodec() {}

  /** Encodes the chunk into a new heap buffer of exactly the encoded size. */
  public static ByteBuffer encode(LogChunk chunk) {
    int size = HEADER_BYTES;
    for (Step step : chunk.steps()) {
      size +=
          switch (step) {
            case Frames frames -> FRAMES_BYTES + frames.bytes().remaining();
            case Segment _ -> SEGMENT_BYTES;
          };
    }
    ByteBuffer out = ByteBuffer.allocate(size);
    out.putInt(MAGIC).putInt(0);
    out.putLong(chunk.storeId()).putLong(chunk.epoch()).putLong(chunk.from()).putLong(chunk.to());
    for (Step step : chunk.steps()) {
      switch (step) {
        case Frames frames ->
            out.put(FRAMES).putInt(frames.bytes().remaining()).put(frames.bytes().duplicate());
        case Segment segment ->
            out.put(SEGMENT).putLong(segment.base()).putLong(segment.capacity());
      }
    }
    out.putInt(CRC_AT, checksum(out.flip()));
    return out;
  }

  /**
   * Decodes the chunk that fills the buffer. The chunk's frames are views of the buffer. Throws if
   * the buffer does not contain a valid chunk.
   */
  public static LogChunk decode(ByteBuffer bytes) {
    return decode(bytes, true);
  }

  /**
   * Decodes a buffer from {@link #encode} that has not left this process, without verifying the
   * checksum.
   */
  public static LogChunk decodeOwn(ByteBuffer bytes) {
    return decode(bytes, false);
  }

  private static LogChunk decode(ByteBuffer bytes, boolean verify) {
    ByteBuffer in = bytes.slice();
    if (in.remaining() < HEADER_BYTES) {
      throw damaged("it is too short, with " + in.remaining() + " bytes");
    }
    int magic = in.getInt();
    if (magic != MAGIC) {
      throw damaged("it begins with 0x" + Integer.toHexString(magic));
    }
    int stored = in.getInt();
    if (verify && stored != checksum(in.duplicate().rewind())) {
      throw damaged("its checksum is wrong");
    }
    long storeId = in.getLong();
    long epoch = in.getLong();
    long from = in.getLong();
    long to = in.getLong();
    if (from < 0 || to < from) {
      throw damaged("it has an invalid position range, from " + from + " to " + to);
    }
    List<Step> steps = new ArrayList<>();
    while (in.hasRemaining()) {
      steps.add(step(in));
    }
    return new LogChunk(storeId, epoch, from, to, steps);
  }

  private static Step step(ByteBuffer in) {
    byte kind = in.get();
    int left = in.remaining() + 1;
    if (kind == FRAMES && left > FRAMES_BYTES) {
      int length = in.getInt();
      if (length > 0 && length <= in.remaining()) {
        ByteBuffer frames = in.slice(in.position(), length);
        in.position(in.position() + length);
        return new Frames(frames);
      }
    } else if (kind == SEGMENT && left >= SEGMENT_BYTES) {
      long base = in.getLong();
      long capacity = in.getLong();
      if (base >= 0 && capacity > 0) {
        return new Segment(base, capacity);
      }
    }
    throw damaged("a step of kind " + kind + " is malformed or unknown");
  }

  private static int checksum(ByteBuffer whole) {
    return HashFunctions.crc32c(whole.slice(BODY_AT, whole.limit() - BODY_AT));
  }

  private static StorageException.Corrupt damaged(String reason) {
    return new StorageException.Corrupt("an entry of the replicated log cannot be read: " + reason);
  }
}
