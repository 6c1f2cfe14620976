package io.escrowmq.stream.coordinator;

import io.escrowmq.codec.ByteReader;
import io.escrowmq.codec.ByteWriter;
import java.util.List;
import java.util.Map;

/**
 * A request to read rows of an application's state on one broker. The first byte of a key is its
 * partition.
 *
 * @param id the id of the {@link Layout}
 * @param owned the epoch and last commit number of each partition that the requester owns, for
 *     fencing; empty for a read-only query
 */
public record ReadState(String application, String id, List<Take.Held> owned, List<Range> ranges) {
  /** The maximum number of ranges in a request. */
  public static final int MAX_RANGES = 4_096;

  /** The maximum number of rows in a range. */
  public static final int MAX_ROWS = 4_096;

  /** Once a response has reached this size, no further row is added. */
  public static final int MAX_BYTES = 6 << 20;

  /** The maximum number of rows in a response. */
  public static final int MAX_RESPONSE_ROWS = 65_536;

  /**
   * The rows whose keys begin with a prefix, in key order.
   *
   * @param after the key after which to start; empty to start at the first row
   * @param most the maximum number of rows; 0 for only the row whose key equals the prefix
   */
  @SuppressWarnings("ArrayRecordComponent")
  public record Range(byte[] prefix, byte[] after, int most) {
    public static Range only(byte[] key) {
      return new Range(key, new byte[0], 0);
    }

    public boolean isOneRow() {
      return most == 0;
    }
  }

  /** A row. */
  @SuppressWarnings("ArrayRecordComponent")
  public record Row(byte[] key, byte[] value) {}

  /**
   * The result for one range.
   *
   * @param more whether more rows may follow, in which case the page has at least one row
   */
  public record Page(List<Row> rows, boolean more) {}

  /**
   * The response.
   *
   * @param pages the pages of the first ranges, at least one; the remaining ranges must be
   *     requested again. Empty if the requester is fenced: a partition's stored epoch or commit
   *     number does not match the request
   */
  public record Answer(List<Page> pages) {

    public static final Answer FENCED = new Answer(List.of());

    public byte[] bytes() {
      return new ByteWriter(4096)
          .list(
              pages,
              (page, out) ->
                  out.list(page.rows(), (row, to) -> to.bytes(row.key()).bytes(row.value()))
                      .flag(page.more()))
          .toArray();
    }

    public static Answer read(ByteReader in) {
      return new Answer(
          in.list(it -> new Page(it.list(row -> new Row(row.bytes(), row.bytes())), it.flag())));
    }
  }

  /**
   * Whether the requester still owns its partitions (same epoch), and the broker has all the
   * requester's commits.
   *
   * @param stored the rows of the partitions' tasks, read after the state
   */
  public boolean isOwned(Map<TaskName, TaskRow> stored) {
    return owned.stream()
        .allMatch(held -> {
          TaskRow row = stored.get(held.name());
          return row != null && row.epoch() == held.epoch() && row.commit() >= held.commit();
        });
  }

  public byte[] bytes() {
    return new ByteWriter(64 + 32 * ranges.size())
        .text(application)
        .text(id)
        .list(owned, Take.Held::write)
        .list(ranges, (it, out) -> out.bytes(it.prefix()).bytes(it.after()).number(it.most()))
        .toArray();
  }

  public static ReadState read(ByteReader in) {
    return new ReadState(
        in.text(),
        in.text(),
        in.list(Take.Held::read),
        in.list(it -> new Range(it.bytes(), it.bytes(), it.between(0, MAX_ROWS))));
  }
}
