package io.escrowmq.streams.internal;

import io.escrowmq.codec.ByteReader;
import io.escrowmq.codec.ByteWriter;
import java.util.Optional;

/**
 * Two serialized rows, each of which may be missing: for example, the left and right row of a join,
 * or the old and new value of a change.
 */
public record RowPair(Optional<byte[]> first, Optional<byte[]> second) {
  public static final RowPair EMPTY = new RowPair(Optional.empty(), Optional.empty());

  public byte[] bytes() {
    return new ByteWriter()
        .optional(first, (it, out) -> out.bytes(it))
        .optional(second, (it, out) -> out.bytes(it))
        .toArray();
  }

  public static RowPair of(byte[] bytes) {
    ByteReader in = new ByteReader(bytes);
    return new RowPair(in.optional(ByteReader::bytes), in.optional(ByteReader::bytes));
  }
}
