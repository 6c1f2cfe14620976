package io.escrowmq.server.rest.fields;

import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** A parsed condition such as {@code payer.iban = 'DE89' AND amount >= 100.10}. Immutable. */
public final class BodyFilter {
  private final FieldCondition condition;
  private final Set<List<String>> paths;

  BodyFilter(FieldCondition condition, Set<List<String>> paths) {
    this.condition = condition;
    this.paths = paths;
  }

  /** Parses a condition, or rejects the request with the position and the remedy of the error. */
  public static BodyFilter parse(String text) {
    return new BodyFilterParser(text).parse();
  }

  /**
   * Returns whether the condition is true for the body; empty if the body is neither JSON nor XML.
   */
  public Optional<Boolean> matches(ByteBuffer body) {
    return matches(body, new HashMap<>());
  }

  /** Like {@link #matches(ByteBuffer)}, and records for each field whether any body had it. */
  public Optional<Boolean> matches(ByteBuffer body, Map<String, Boolean> fieldsSeen) {
    byte[] bytes = new byte[body.remaining()];
    body.duplicate().get(bytes);
    Optional<BodyFields> fields = BodyFields.read(bytes, paths);
    fields.ifPresent(it ->
        paths.forEach(
            path -> fieldsSeen.merge(String.join(".", path), it.has(path), Boolean::logicalOr)));
    return fields.map(it -> condition.evaluate(it) == FieldCondition.Truth.TRUE);
  }
}
