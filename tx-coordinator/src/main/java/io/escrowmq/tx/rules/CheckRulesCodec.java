package io.escrowmq.tx.rules;

import io.escrowmq.spi.protocol.transactions.CheckRulesDesk.Rules;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.tx.audit.AuditJson;
import io.escrowmq.tx.audit.AuditTrail;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;

/** Encodes and decodes the rule overrides of a group or topic as the JSON value of a row. */
public final class CheckRulesCodec {

  public static final Rules NONE =
      new Rules(
          Optional.empty(),
          Optional.empty(),
          Optional.empty(),
          Optional.empty(),
          Optional.empty(),
          Optional.empty(),
          Optional.empty());

  private CheckRulesCodec() {}

  public static Bytes encode(Rules rules) {
    Map<String, Object> fields = new LinkedHashMap<>();
    rules.first().ifPresent(it -> fields.put("firstMs", it.toMillis()));
    rules.interval().ifPresent(it -> fields.put("intervalMs", it.toMillis()));
    rules.backoffPercent().ifPresent(it -> fields.put("backoffPercent", it));
    rules.maxInterval().ifPresent(it -> fields.put("maxIntervalMs", it.toMillis()));
    rules.jitterPercent().ifPresent(it -> fields.put("jitterPercent", it));
    rules.limit().ifPresent(it -> fields.put("limit", it));
    rules.maxAge().ifPresent(it -> fields.put("maxAgeMs", it.toMillis()));
    return Bytes.utf8(AuditTrail.json(fields));
  }

  /** Ignores the field {@code onGiveUp}, which releases before 2.0 stored. */
  public static Rules decode(Bytes value) {
    Map<String, Object> fields = AuditJson.read(value.asUtf8());
    return new Rules(
        duration(fields, "firstMs"),
        duration(fields, "intervalMs"),
        number(fields, "backoffPercent").map(Long::intValue),
        duration(fields, "maxIntervalMs"),
        number(fields, "jitterPercent").map(Long::intValue),
        number(fields, "limit").map(Long::intValue),
        duration(fields, "maxAgeMs"));
  }

  private static Optional<Duration> duration(Map<String, Object> fields, String name) {
    return number(fields, name).map(Duration::ofMillis);
  }

  private static Optional<Long> number(Map<String, Object> fields, String name) {
    return fields.get(name) instanceof Number number
        ? Optional.of(number.longValue())
        : Optional.empty();
  }
}
