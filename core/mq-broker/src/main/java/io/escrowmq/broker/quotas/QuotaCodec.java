package io.escrowmq.broker.quotas;

import io.escrowmq.codec.ByteReader;
import io.escrowmq.codec.ByteWriter;
import io.escrowmq.spi.protocol.quotas.QuotaEntity;
import io.escrowmq.spi.protocol.quotas.QuotaKind;
import io.escrowmq.spi.protocol.quotas.QuotaLimits;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.TableRow;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;

/**
 * Encodes quotas as rows of the table {@code quotas}; see {@code docs/internals/formats/quotas.md}.
 */
final class QuotaCodec {

  static final String TABLE = "quotas";
  private static final int VERSION = 1;
  private static final long ABSENT = 0;

  /**
   * The order of the limits in a row. Listed here, so that reordering the enum does not change the
   * format.
   */
  private static final List<QuotaKind> KINDS =
      List.of(
          QuotaKind.MESSAGES_IN,
          QuotaKind.BYTES_IN,
          QuotaKind.MESSAGES_OUT,
          QuotaKind.BYTES_OUT,
          QuotaKind.CONNECTIONS);

  private QuotaCodec() {}

  static Bytes key(QuotaEntity entity) {
    return Bytes.utf8(prefix(entity.type()) + entity.name());
  }

  static String prefix(QuotaEntity.Type type) {
    return switch (type) {
      case USER -> "user:";
      case TOPIC -> "topic:";
    };
  }

  static Bytes value(QuotaLimits limits) {
    ByteWriter out = new ByteWriter().int8(VERSION);
    KINDS.forEach(kind -> out.int64(limits.values().getOrDefault(kind, ABSENT)));
    return Bytes.wrap(out.toArray());
  }

  static QuotaLimits limitsOf(TableRow row) {
    ByteReader in = ByteReader.ofRow("quota " + row.key().asUtf8(), row.value().toArray(), VERSION);
    Map<QuotaKind, Long> values = new EnumMap<>(QuotaKind.class);
    for (QuotaKind kind : KINDS) {
      long value = in.int64();
      if (value != ABSENT) {
        values.put(kind, value);
      }
    }
    return new QuotaLimits(values);
  }
}
