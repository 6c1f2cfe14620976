package io.escrowmq.sql.row;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;

import io.escrowmq.codec.ByteReader;
import io.escrowmq.codec.ByteWriter;
import io.escrowmq.streams.Format;
import io.escrowmq.streams.internal.LosslessFormat;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.apache.calcite.avatica.util.ByteString;
import org.jspecify.annotations.Nullable;

/**
 * The stored form of rows, keys and accumulators ({@code docs/internals/formats/sql.md}). Equal
 * rows have equal bytes.
 */
public final class RowFormat implements Format<Row>, LosslessFormat {
  public static final RowFormat INSTANCE = new RowFormat();

  /**
   * The first byte of an encoded row. The byte is a control character, so the streams library never
   * sends a key in this format as an ordering key.
   */
  private static final int VERSION = 1;

  private static final int NULL = 0;
  private static final int BOOLEAN = 1;
  private static final int LONG = 2;
  private static final int DECIMAL = 3;
  private static final int WIDE_DECIMAL = 4;
  private static final int DOUBLE = 5;
  private static final int STRING = 6;
  private static final int BYTES = 7;
  private static final int ROW = 8;
  private static final int ARRAY = 9;
  private static final int MAP = 10;
  private static final int INSTANT = 11;
  private static final int MAX_LONG_DIGITS = 18;

  private RowFormat() {}

  @Override
  public byte[] encode(Row row) {
    return writeRow(row, new ByteWriter(16 + 8 * row.size()).number(VERSION)).toArray();
  }

  @Override
  public Row decode(byte[] bytes) {
    return readRow(new ByteReader(bytes).version(VERSION));
  }

  /**
   * Returns false for a string with surrogates, because UTF-8 cannot encode an unpaired one. Also
   * returns false for arrays and maps, whose elements are not examined.
   */
  @Override
  public boolean preserves(Object value) {
    boolean preserved = true;
    if (value instanceof String text) {
      for (int i = 0; i < text.length(); i++) {
        preserved &= !Character.isSurrogate(text.charAt(i));
      }
    } else if (value instanceof Row row) {
      for (int i = 0; i < row.size(); i++) {
        Object column = row.get(i);
        preserved &= column == null || preserves(column);
      }
    } else {
      preserved = value instanceof Number || value instanceof Boolean || value instanceof Instant;
    }
    return preserved;
  }

  private static ByteWriter writeRow(Row row, ByteWriter out) {
    out.number(row.size());
    for (int i = 0; i < row.size(); i++) {
      write(row.get(i), out);
    }
    return out;
  }

  private static void write(@Nullable Object value, ByteWriter out) {
    if (value == null) {
      out.int8(NULL);
    } else if (value instanceof Long number) {
      out.int8(LONG).number(number);
    } else if (value instanceof String text) {
      out.int8(STRING).bytes(text.getBytes(UTF_8));
    } else if (value instanceof BigDecimal number) {
      writeDecimal(number, out);
    } else if (value instanceof Boolean flag) {
      out.int8(BOOLEAN).bool(flag);
    } else if (value instanceof Double number) {
      out.int8(DOUBLE).int64(Double.doubleToLongBits(number));
    } else if (value instanceof ByteString bytes) {
      out.int8(BYTES).bytes(bytes.getBytes());
    } else if (value instanceof Instant time) {
      out.int8(INSTANT).number(time.getEpochSecond()).number(time.getNano());
    } else {
      writeNested(value, out);
    }
  }

  private static void writeDecimal(BigDecimal number, ByteWriter out) {
    if (number.precision() <= MAX_LONG_DIGITS) {
      out.int8(DECIMAL).number(number.scaleByPowerOfTen(number.scale()).longValue());
    } else {
      out.int8(WIDE_DECIMAL).bytes(number.unscaledValue().toByteArray());
    }
    out.number(number.scale());
  }

  private static void writeNested(Object value, ByteWriter out) {
    if (value instanceof Row row) {
      writeRow(row, out.int8(ROW));
    } else if (value instanceof List<?> list) {
      writeRow(Row.copyOf(list), out.int8(ARRAY));
    } else {
      Map<?, ?> map = (Map<?, ?>) value;
      writeRow(Row.copyOf(map.keySet()), out.int8(MAP));
      writeRow(Row.copyOf(map.values()), out);
    }
  }

  private static Row readRow(ByteReader in) {
    @Nullable Object[] values = new Object[in.between(0, in.remaining())];
    for (int i = 0; i < values.length; i++) {
      values[i] = read(in);
    }
    return Row.of(values);
  }

  private static @Nullable Object read(ByteReader in) {
    int tag = in.uint8();
    return switch (tag) {
      case NULL -> null;
      case BOOLEAN -> in.bool();
      case LONG -> in.number();
      case DECIMAL -> BigDecimal.valueOf(in.number(), (int) in.number());
      case WIDE_DECIMAL -> new BigDecimal(new BigInteger(in.bytes()), (int) in.number());
      case DOUBLE -> Double.longBitsToDouble(in.int64());
      case STRING -> new String(in.bytes(), UTF_8);
      case BYTES -> new ByteString(in.bytes());
      case INSTANT -> Instant.ofEpochSecond(in.number(), in.number());
      case ROW -> readRow(in);
      case ARRAY -> readRow(in).asList();
      case MAP -> map(readRow(in), readRow(in));
      default -> throw in.malformed("unknown type tag " + tag);
    };
  }

  private static Map<String, @Nullable Object> map(Row keys, Row values) {
    Map<String, @Nullable Object> map = new TreeMap<>();
    for (int i = 0; i < keys.size(); i++) {
      map.put((String) requireNonNull(keys.get(i)), values.get(i));
    }
    return map;
  }
}
