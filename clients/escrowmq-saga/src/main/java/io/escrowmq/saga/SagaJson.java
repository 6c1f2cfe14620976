package io.escrowmq.saga;

import java.lang.reflect.Type;

/**
 * Converts inputs, commands and answers to and from JSON with the application's own library. A
 * value that the library writes incompletely, or reads without a primitive member, is refused.
 * Thread-safe.
 */
public interface SagaJson {
  /** Returns the object as one JSON value. */
  String write(Object value) throws Exception;

  /**
   * Parses JSON that {@link #write} produced in this or another service. The text is never the JSON
   * literal {@code null}.
   */
  Object read(String json, Type type) throws Exception;
}
