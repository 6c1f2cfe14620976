package io.escrowmq.storage.raft.members;

import io.escrowmq.codec.ByteReader;
import io.escrowmq.codec.ByteWriter;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.TableRow;
import io.escrowmq.spi.storage.Tables;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * A page of a shard's table rows in key order, for another member. {@code more} is true if some
 * rows did not fit.
 */
public record RowPage(List<TableRow> rows, boolean more) {

  /** A page ends with the row that reaches this size. */
  private static final int TARGET_BYTES = 2 << 20;

  private static final int MAX_ROWS = 10_000;

  public RowPage {
    rows = List.copyOf(rows);
  }

  /** Builds the response of a member with a store. */
  public static RowPage of(Tables tables, MemberCall.ReadRows call) {
    Optional<Bytes> after =
        call.after().equals(Bytes.EMPTY) ? Optional.empty() : Optional.of(call.after());
    int limit = Math.clamp(call.limit(), 0, MAX_ROWS);
    List<TableRow> found = tables.scan(call.table(), call.prefix(), after, limit);
    List<TableRow> fitting = new ArrayList<>();
    int bytes = 0;
    for (TableRow row : found) {
      if (bytes < TARGET_BYTES) {
        fitting.add(row);
        bytes += row.key().size() + row.value().size();
      }
    }
    boolean isCut = fitting.size() < found.size();
    return new RowPage(fitting, isCut || (found.size() == limit && limit < call.limit()));
  }

  /** Returns a page with the table names as keys. */
  public static RowPage ofNames(Tables tables) {
    return new RowPage(
        tables.names().stream()
            .map(name -> new TableRow(Bytes.utf8(name), Bytes.EMPTY, 1))
            .toList(),
        false);
  }

  public byte[] encode() {
    ByteWriter out = new ByteWriter().bool(more).int32(rows.size());
    for (TableRow row : rows) {
      out.bytes32(row.key().toArray()).bytes32(row.value().toArray()).int64(row.version());
    }
    return out.toArray();
  }

  public static RowPage decode(byte[] bytes) throws IOException {
    return MemberCall.decode(bytes, RowPage::read);
  }

  private static RowPage read(ByteReader in) {
    boolean more = in.bool();
    List<TableRow> rows =
        in.list32(
            _ -> new TableRow(Bytes.wrap(in.bytes32()), Bytes.wrap(in.bytes32()), in.int64()));
    return new RowPage(rows, more);
  }
}
