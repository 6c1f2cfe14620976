package io.escrowmq.saga;

import io.escrowmq.json.CheckedJson;
import java.lang.reflect.Type;

/**
 * Converts inputs, commands and answers to and from JSON. Use {@link #of}. Another implementation
 * must itself refuse data that does not fit; one that reads an absent number as 0 is refused.
 * Thread-safe.
 */
public interface SagaJson {
  /**
   * Returns the conversion that refuses to lose or change a value.
   *
   * @param mapper the application's {@code ObjectMapper} of Jackson 2 or 3
   */
  static SagaJson of(Object mapper) {
    return new PayloadCodec.Checked(CheckedJson.of(mapper));
  }

  /** Returns the object as one JSON value. */
  String write(Object value) throws Exception;

  /**
   * Parses JSON that {@link #write} produced in this or another service. The text is never the JSON
   * literal {@code null}.
   */
  Object read(String json, Type type) throws Exception;
}
