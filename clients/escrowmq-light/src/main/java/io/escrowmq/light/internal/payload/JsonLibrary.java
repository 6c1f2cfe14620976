package io.escrowmq.light.internal.payload;

import org.jspecify.annotations.Nullable;

/** The application's JSON library, with its settings. Thread-safe. */
public interface JsonLibrary {

  /** Returns the JSON of a value whose declared type is not known. */
  String write(Object value) throws Exception;

  /** Reads JSON as an instance of the class. */
  @Nullable Object read(String json, Class<?> type) throws Exception;
}
