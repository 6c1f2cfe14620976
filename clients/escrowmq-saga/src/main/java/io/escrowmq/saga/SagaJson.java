package io.escrowmq.saga;

import io.escrowmq.light.internal.payload.RequiredPrimitives;
import java.lang.reflect.Type;
import java.util.Optional;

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

  /**
   * Returns a converter that refuses JSON without a member for each primitive field, at any depth,
   * with an {@link IllegalArgumentException}.
   */
  default SagaJson requiringPrimitives() {
    SagaJson lenient = this;
    return new SagaJson() {
      @Override
      public String write(Object value) throws Exception {
        return lenient.write(value);
      }

      @Override
      public Object read(String json, Type type) throws Exception {
        Object value = lenient.read(json, type);
        Optional<String> missing =
            RequiredPrimitives.missing(json, value, new PayloadCodec(lenient).rewritten(value));
        if (missing.isPresent()) {
          throw new IllegalArgumentException(missing.get());
        }
        return value;
      }
    };
  }
}
