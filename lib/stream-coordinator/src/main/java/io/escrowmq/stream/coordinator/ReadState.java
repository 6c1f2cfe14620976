package io.escrowmq.stream.coordinator;

import io.escrowmq.codec.ByteReader;
import io.escrowmq.codec.ByteWriter;
import java.util.List;
import java.util.Map;

/**
 * Reads rows of an application's state on one broker. The first byte of a key is its partition.
 *
 * @param id of the {@link Layout}
 * @param owned the partitions as their owner last committed them; none for who only looks
 */
public record ReadState(String application, String id, List<Take.Held> owned, List<Range> ranges) {
  /** Most ranges of a request. */
  public static final int MOST_RANGES = 4_096;

  /** Most rows of a range. */
  public static final int MOST_ROWS = 4_096;

  /** Beyond it, an answer gets no further row. */
  public static final int MOST_BYTES = 6 << 20;

  /** The same in rows. */
  public static final int MOST_ANSWERED = 65_536;

  /**
   * Rows whose keys begin with a prefix, in the order of their keys.
   *
   * @param after the key behind which to begin; empty for the first
   * @param most 0 for only the row whose key is the prefix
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
   * What a range has.
   *
   * @param more true if rows may follow; then it has at least one
   */
  public record Page(List<Row> rows, boolean more) {}

  /**
   * The answer.
   *
   * @param pages of the first ranges, at least of one; the others have to be asked again. None if a
   *     partition is no longer as its owner knows it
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
   * True if nobody else has written the partitions, and the broker has all that their owner has.
   *
   * @param stored the rows of their tasks, read after the state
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
        in.list(it -> new Range(it.bytes(), it.bytes(), it.between(0, MOST_ROWS))));
  }
}
