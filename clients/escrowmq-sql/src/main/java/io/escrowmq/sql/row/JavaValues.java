package io.escrowmq.sql.row;

import java.time.Instant;
import java.time.LocalDate;
import org.apache.calcite.avatica.util.ByteString;
import org.apache.calcite.rel.type.RelDataType;
import org.jspecify.annotations.Nullable;

/** Converts between the values of rows and the classes that the public API uses. */
public final class JavaValues {
  private JavaValues() {}

  public static @Nullable Object toJava(@Nullable Object value, RelDataType type) {
    if (value == null) {
      return null;
    }
    return switch (ValueKind.of(type)) {
      case TIMESTAMP -> Timestamps.instant(value);
      case DATE -> LocalDate.ofEpochDay((Long) value);
      case BYTES -> ((ByteString) value).getBytes();
      case ARRAY, MAP, ROW -> new JsonValueWriter(type, ScalarText.ISO).toJson(value);
      default -> value;
    };
  }

  /** Throws {@link IllegalArgumentException} if the value does not fit the scalar type. */
  public static Object fromJava(Object value, RelDataType type) {
    return switch (ValueKind.of(type)) {
      case INTEGER, DECIMAL, DOUBLE ->
          ScalarText.ISO.parse(as(Number.class, value).toString(), type);
      case TIMESTAMP -> Timestamps.value(as(Instant.class, value), type);
      case DATE -> Timestamps.checkedDate(as(LocalDate.class, value).toEpochDay());
      case BYTES -> new ByteString(as(byte[].class, value));
      case BOOLEAN -> as(Boolean.class, value);
      default -> SqlValues.varchar(as(String.class, value), type);
    };
  }

  private static <T> T as(Class<T> expected, Object value) {
    if (!expected.isInstance(value)) {
      throw new IllegalArgumentException(
          "the function must return "
              + expected.getSimpleName()
              + ", not "
              + value.getClass().getSimpleName());
    }
    return expected.cast(value);
  }
}
