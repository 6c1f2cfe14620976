package io.escrowmq.streams.internal;

import io.escrowmq.codec.ByteReader;
import io.escrowmq.codec.ByteWriter;
import io.escrowmq.codec.HashFunctions;
import io.escrowmq.streams.runtime.ProcessingContext;
import io.escrowmq.streams.runtime.StateKey;
import io.escrowmq.streams.runtime.StateSlot;
import io.escrowmq.streams.runtime.StateStore;
import java.util.Arrays;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * One level of the index of a foreign-key join, which stores the left rows by their foreign key.
 *
 * <p>The state of one key and the output of one event have size limits, but any number of left rows
 * may refer to one foreign key. The rows of a foreign key are therefore spread over a tree whose
 * nodes are separate state keys. A node stores up to {@code MAX_INNER_ROWS} rows, and passes each
 * further row to a child, chosen by the hash of the row's key. Nodes of the last level have no
 * limit. The root's key is the foreign key, and the root also stores the right row.
 *
 * @param level 0 for the roots
 * @param childStep the step of the next level; empty for the last level
 * @param mergeStep the step of the join's {@link ForeignKeyMerger}
 */
public record ForeignKeyIndex(int level, StateStore store, String childStep, String mergeStep) {
  public static final int LEVELS = 3;

  private static final int MAX_INNER_ROWS = 64;
  private static final int CHILDREN = 64;

  private static final int ROW_SLOTS = 1;
  private static final int CHILD_SLOTS = 2;
  private static final byte[] NOTHING = {};

  /**
   * The kinds of requests. Their ordinals are stored in repartition queues, so their order must not
   * change.
   */
  public enum Kind {
    ADD,
    UPDATE,
    REMOVE,
    RIGHT_CHANGED
  }

  /**
   * A change of a left row or of the right row, sent to one node of the index tree.
   *
   * @param row the key of the left row
   * @param moves see {@link ForeignKeyMerger.Response#moves}
   * @param right the right row, which a root adds to the requests for its children
   */
  @SuppressWarnings("ArrayRecordComponent")
  public record Request(Kind kind, byte[] row, byte[] left, int moves, Optional<byte[]> right) {
    public static Request ofRight(Optional<byte[]> right) {
      return new Request(Kind.RIGHT_CHANGED, NOTHING, NOTHING, 0, right);
    }

    @SuppressWarnings("EnumOrdinal")
    public byte[] bytes() {
      return new ByteWriter(row.length + left.length + 16)
          .number(kind.ordinal())
          .bytes(row)
          .bytes(left)
          .number(moves)
          .optional(right, (it, out) -> out.bytes(it))
          .toArray();
    }

    @SuppressWarnings("EnumOrdinal")
    public static Request of(byte[] bytes) {
      ByteReader in = new ByteReader(bytes);
      return new Request(
          Kind.values()[in.between(0, Kind.values().length - 1)],
          in.bytes(),
          in.bytes(),
          in.between(-1, 1),
          in.optional(ByteReader::bytes));
    }

    private Request withRight(Optional<byte[]> known) {
      return new Request(kind, row, left, moves, known);
    }

    /**
     * Returns the encoded {@link ForeignKeyMerger.Response} that the given node sends for this
     * request.
     */
    public byte[] response(byte[] node) {
      return new ForeignKeyMerger.Response(
              node,
              moves,
              kind == Kind.REMOVE ? NOTHING : new RowPair(Optional.of(left), right).bytes())
          .bytes();
    }
  }

  /** Applies a request to the tree node that is stored under the context's key. */
  public void apply(Request request, ProcessingContext context) {
    KeySlots node = new KeySlots(store, context);
    if (request.kind() == Kind.RIGHT_CHANGED) {
      rightChanged(node, request);
    } else if (level == 0) {
      leftChanged(node, request.withRight(Optional.ofNullable(node.state().get(StateSlot.ONLY))));
    } else {
      leftChanged(node, request);
    }
  }

  private void rightChanged(KeySlots node, Request request) {
    if (level == 0) {
      if (request.right().isEmpty() && node.state().get(StateSlot.ONLY) == null) {
        return;
      }
      node.put(StateSlot.ONLY, request.right().orElse(null));
    }
    for (byte[] stored : node.state().group(ROW_SLOTS).values()) {
      ByteReader in = new ByteReader(stored);
      respond(node, new Request(Kind.UPDATE, in.bytes(), in.rest(), 0, request.right()));
    }
    node.state().group(CHILD_SLOTS).keySet().forEach(it -> forward(node, it.first(), request));
  }

  private void leftChanged(KeySlots node, Request request) {
    CRC32C sum = new CRC32C();
    sum.update(request.row());
    long hash = sum.getValue();
    StateSlot slot = find(node, hash, request.row());
    if (slot == null && (childStep.isEmpty() || hasRoomFor(node, request))) {
      NavigableMap<StateSlot, byte[]> same = withHash(node, hash);
      slot = new StateSlot(ROW_SLOTS, hash, same.isEmpty() ? 0 : same.lastKey().second() + 1);
    }
    if (slot == null) {
      long child = (level == 0 ? hash : hash / CHILDREN) % CHILDREN;
      count(node, new StateSlot(CHILD_SLOTS, child, 0), request.kind());
      forward(node, child, request);
    } else {
      node.put(
          slot,
          request.kind() == Kind.REMOVE
              ? null
              : new ByteWriter().bytes(request.row()).raw(request.left()).toArray());
      respond(node, request);
    }
  }

  private static boolean hasRoomFor(KeySlots node, Request request) {
    return request.kind() == Kind.ADD && node.state().group(ROW_SLOTS).size() < MAX_INNER_ROWS;
  }

  private static NavigableMap<StateSlot, byte[]> withHash(KeySlots node, long hash) {
    return node.state()
        .between(StateSlot.before(ROW_SLOTS, hash), StateSlot.after(ROW_SLOTS, hash));
  }

  private static @Nullable StateSlot find(KeySlots node, long hash, byte[] row) {
    for (Map.Entry<StateSlot, byte[]> stored : withHash(node, hash).entrySet()) {
      if (Arrays.equals(new ByteReader(stored.getValue()).bytes(), row)) {
        return stored.getKey();
      }
    }
    return null;
  }

  /** Counts the rows below a child, so that a change of the right row skips empty children. */
  private static void count(KeySlots node, StateSlot child, Kind kind) {
    if (kind != Kind.UPDATE) {
      byte[] stored = node.state().get(child);
      long rows =
          (stored == null ? 0 : new ByteReader(stored).number()) + (kind == Kind.ADD ? 1 : -1);
      node.put(child, rows <= 0 ? null : new ByteWriter().number(rows).toArray());
    }
  }

  private void forward(KeySlots node, long child, Request request) {
    byte[] key = node.state().key().bytes();
    // The root's key is hashed, because a foreign key of the maximum length would leave no room for
    // the child's number.
    byte[] childKey =
        new ByteWriter()
            .raw(level == 0 ? HashFunctions.sha256(key) : key)
            .int8((int) child)
            .toArray();
    node.context().repartition(childStep, new StateKey(childKey), request.bytes());
  }

  private void respond(KeySlots node, Request request) {
    byte[] name = new ByteWriter().int8(level).raw(node.state().key().bytes()).toArray();
    node.context().repartition(mergeStep, new StateKey(request.row()), request.response(name));
  }
}
