package io.escrowmq.streams.internal;

import io.escrowmq.codec.ByteReader;
import io.escrowmq.codec.ByteWriter;
import io.escrowmq.streams.runtime.ProcessingContext;
import io.escrowmq.streams.runtime.StateSlot;
import io.escrowmq.streams.runtime.StateStore;
import java.util.Arrays;
import java.util.Map;
import java.util.TreeMap;

/**
 * Merges the responses of a {@link ForeignKeyIndex} for each left row.
 *
 * <p>When a row's foreign key changes, the row moves to another node of the index. The responses of
 * the old and the new node arrive in either order; only responses from the same node keep their
 * order. The merger therefore forwards the pair of left and right row only when both nodes of every
 * move have responded and at most one node has the row. The merger calls no function of the
 * application, so a skipped event cannot leave a move incomplete.
 *
 * @param resultStep receives a {@link RowPair}, which is empty if the left row was deleted
 */
public record ForeignKeyMerger(StateStore store, String resultStep) {
  private static final byte[] NOTHING = {};

  /**
   * A node's response for one left row.
   *
   * @param node identifies the node; empty for a row without a foreign key
   * @param moves 1 if the row leaves for another node, -1 if it comes from another node, or else 0
   * @param pair the serialized {@link RowPair}; empty if the row has left the node
   */
  @SuppressWarnings("ArrayRecordComponent")
  public record Response(byte[] node, int moves, byte[] pair) {
    byte[] bytes() {
      return new ByteWriter(pair.length + 64).bytes(node).number(moves).raw(pair).toArray();
    }

    public static Response of(byte[] bytes) {
      ByteReader in = new ByteReader(bytes);
      return new Response(in.bytes(), in.between(-1, 1), in.rest());
    }
  }

  /**
   * Records an index node's response for the left row of the context's key, and forwards the pair
   * of left and right row unless the row is still moving between nodes.
   */
  public void apply(Response response, ProcessingContext context) {
    KeySlots row = new KeySlots(store, context);
    // Maps each index node that currently holds this left row to the node's pair of left and right
    // row. The pair is empty once it has been forwarded.
    Map<byte[], byte[]> nodes = new TreeMap<>(Arrays::compareUnsigned);
    long moves = response.moves() + read(row, nodes);
    if (response.pair().length == 0) {
      nodes.remove(response.node());
    } else {
      nodes.put(response.node(), response.pair());
    }
    if (moves == 0 && nodes.size() <= 1) {
      byte[] pair = nodes.values().stream().findFirst().orElseGet(RowPair.EMPTY::bytes);
      if (pair.length > 0) {
        context.repartition(resultStep, context.key(), pair);
      }
      nodes.replaceAll((node, forwarded) -> NOTHING);
    }
    ByteWriter out = new ByteWriter().number(moves);
    nodes.forEach((node, pair) -> out.bytes(node).bytes(pair));
    row.put(StateSlot.ONLY, moves == 0 && nodes.isEmpty() ? null : out.toArray());
  }

  /**
   * Reads the stored index nodes of the left row into {@code nodes}. Returns the sum of the {@link
   * Response#moves} received so far, which is 0 when every move between nodes is complete.
   */
  private static long read(KeySlots row, Map<byte[], byte[]> nodes) {
    byte[] stored = row.state().get(StateSlot.ONLY);
    if (stored == null) {
      return 0;
    }
    ByteReader in = new ByteReader(stored);
    long moves = in.number();
    while (in.hasMore()) {
      nodes.put(in.bytes(), in.bytes());
    }
    return moves;
  }
}
