package io.escrowmq.storage.jdbc.database;

import io.escrowmq.spi.storage.HoldId;
import java.nio.ByteBuffer;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.UUID;

/**
 * Converts hold ids to and from UUIDs or 16 bytes, which every database orders by unsigned bytes,
 * as the SPI does.
 */
public final class HoldIdCodec {

  private static final int LENGTH = 16;

  private HoldIdCodec() {}

  public static UUID uuid(HoldId id) {
    return new UUID(id.high(), id.low());
  }

  public static byte[] bytes(UUID id) {
    return ByteBuffer.allocate(LENGTH)
        .putLong(id.getMostSignificantBits())
        .putLong(id.getLeastSignificantBits())
        .array();
  }

  public static HoldId read(ResultSet row, String column) throws SQLException {
    return switch (row.getObject(column)) {
      case UUID uuid -> new HoldId(uuid.getMostSignificantBits(), uuid.getLeastSignificantBits());
      case byte[] bytes when bytes.length == LENGTH -> {
        ByteBuffer halves = ByteBuffer.wrap(bytes);
        yield new HoldId(halves.getLong(), halves.getLong());
      }
      case null, default ->
          throw new SQLException("column " + column + " does not contain a valid hold id");
    };
  }
}
