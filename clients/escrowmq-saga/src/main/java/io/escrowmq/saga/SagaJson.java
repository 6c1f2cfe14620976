package io.escrowmq.saga;

import java.lang.reflect.Type;

/**
 * Converts inputs, commands and answers to and from JSON with the application's own library.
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
