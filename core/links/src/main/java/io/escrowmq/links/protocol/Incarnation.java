package io.escrowmq.links.protocol;

import io.escrowmq.codec.ByteReader;
import io.escrowmq.codec.ByteWriter;
import java.util.List;

/**
 * One start of a source broker. A wiped or restored store reuses offsets, but never an incarnation
 * id.
 *
 * @param number 0 for the entry that identifies the store itself; then one more for each start
 * @param id a random number
 * @param endOffsetSum the sum of the end offsets of all linked queues at the start
 */
public record Incarnation(long number, long id, long endOffsetSum) {

  public void write(ByteWriter out) {
    out.number(number).int64(id).number(endOffsetSum);
  }

  /** Reads a history, oldest incarnation first. */
  public static List<Incarnation> readAll(ByteReader in) {
    return LinkCodec.list(
        in,
        LinkLimits.MAX_INCARNATIONS + 1,
        it -> new Incarnation(it.number(), it.int64(), it.number()));
  }
}
