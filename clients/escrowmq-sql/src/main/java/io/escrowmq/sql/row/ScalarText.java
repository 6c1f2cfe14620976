package io.escrowmq.sql.row;

import static java.nio.charset.StandardCharsets.UTF_16;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.math.BigDecimal;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.Charset;
import java.time.LocalDate;
import java.time.ZoneId;
import java.util.Base64;
import java.util.regex.Pattern;
import org.apache.calcite.avatica.util.ByteString;
import org.apache.calcite.rel.type.RelDataType;
import org.jspecify.annotations.Nullable;

/**
 * Converts between scalar values and their text in messages. Invalid text throws {@link
 * IllegalArgumentException}.
 *
 * @param zone the zone of times without an offset; null if such times are errors
 * @param epochUnitMs for times that are written as a number since 1970, the milliseconds per unit
 *     (1 or 1,000); 0 if such times are errors
 */
public record ScalarText(@Nullable ZoneId zone, long epochUnitMs) {
  /** Accepts only times with an offset. */
  public static final ScalarText ISO = new ScalarText(null, 0);

  private static final int MAX_NUMBER_LENGTH = 1_000;
  private static final Pattern NUMBER =
      Pattern.compile("[+-]?\\d*+(?:\\.\\d*+)?+(?:[eE]\\+?\\d++)?+(?<=\\d)");

  public Object parse(String text, RelDataType type) {
    return switch (ValueKind.of(type)) {
      case STRING -> SqlValues.varchar(text, type);
      case BOOLEAN -> parseBoolean(text.strip());
      case INTEGER, DECIMAL -> SqlValues.exact(parseNumber(text), type);
      case DOUBLE -> SqlValues.finite(parseNumber(text).doubleValue());
      case TIMESTAMP -> parseTimestamp(text.strip(), type);
      case DATE -> Timestamps.parseDate(text.strip());
      case BYTES -> new ByteString(Base64.getDecoder().decode(text));
      default ->
          throw new IllegalArgumentException(
              "expected " + SqlTypes.name(type) + ", but found " + SqlValues.quote(text));
    };
  }

  private Object parseTimestamp(String text, RelDataType type) {
    if (!NUMBER.matcher(text).matches()) {
      return Timestamps.parse(text, zone, type);
    }
    if (epochUnitMs == 0) {
      throw new IllegalArgumentException(
          SqlValues.quote(text)
              + " is not an ISO 8601 time; for a number since 1970, add 'epoch' = 'millis' or 'seconds' to the table's options; read digits such as 20260131120000 as STRING, and convert them with TO_TIMESTAMP(s, 'yyyyMMddHHmmss')");
    }
    return Timestamps.ofEpoch(parseNumber(text).multiply(BigDecimal.valueOf(epochUnitMs)), type);
  }

  private static boolean parseBoolean(String text) {
    if (!text.equalsIgnoreCase("true") && !text.equalsIgnoreCase("false")) {
      throw new IllegalArgumentException(SqlValues.quote(text) + " is neither true nor false");
    }
    return text.equalsIgnoreCase("true");
  }

  public static BigDecimal parseNumber(String text) {
    if (text.length() > MAX_NUMBER_LENGTH) {
      throw new IllegalArgumentException(SqlValues.quote(text) + " is too long for a number");
    }
    try {
      return new BigDecimal(text.strip());
    } catch (NumberFormatException e) {
      throw new IllegalArgumentException(
          SqlValues.quote(text) + " is not a number such as 1234.50", e);
    }
  }

  public String print(Object value, RelDataType type) {
    return switch (ValueKind.of(type)) {
      case DECIMAL -> ((BigDecimal) value).toPlainString();
      case TIMESTAMP ->
          epochUnitMs == 0
              ? Timestamps.instant(value).toString()
              : Timestamps.toEpoch(value).divide(BigDecimal.valueOf(epochUnitMs)).toPlainString();
      case DATE -> LocalDate.ofEpochDay((Long) value).toString();
      case BYTES -> Base64.getEncoder().encodeToString(((ByteString) value).getBytes());
      default -> value.toString();
    };
  }

  /** Decodes UTF-8, or UTF-16 with a byte-order mark. The result has no byte-order mark. */
  public static String decode(byte[] bytes) {
    int mark = bytes.length < 2 ? 0 : ByteBuffer.wrap(bytes).getChar();
    Charset charset = mark == 0xFEFF || mark == 0xFFFE ? UTF_16 : UTF_8;
    try {
      String text = charset.newDecoder().decode(ByteBuffer.wrap(bytes)).toString();
      return text.startsWith("\uFEFF") ? text.substring(1) : text;
    } catch (CharacterCodingException e) {
      throw new IllegalArgumentException(
          "the bytes are not valid " + charset + "; encode the text as UTF-8", e);
    }
  }
}
