package io.escrowmq.saga;

import java.lang.reflect.Type;

/**
 * Makes JSON of inputs, commands and answers, and reads it, with the application's own library.
 * Thread-safe.
 */
public interface SagaJson {
  /** One value of JSON. */
  String write(Object value) throws Exception;

  /** What {@link #write} wrote, here or in another service; never the text {@code null}. */
  Object read(String json, Type type) throws Exception;
}
