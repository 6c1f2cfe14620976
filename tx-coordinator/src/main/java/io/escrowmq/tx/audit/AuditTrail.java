package io.escrowmq.tx.audit;

import static io.escrowmq.codec.JsonStrings.quote;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.escrowmq.spi.protocol.transactions.CheckRulesDesk.Scope;
import io.escrowmq.spi.storage.MessageBuilder;
import io.escrowmq.spi.storage.MessageProperties;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.tx.requests.DecisionMaker;
import io.escrowmq.tx.requests.TxHandle;
import java.util.Arrays;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * Builds the audit records of transactions. A record is an ordinary message on a system topic,
 * written in the same atomic batch as the change that it describes. The body is one JSON object
 * ({@code docs/internals/formats/transaction-audit.md}), KEYS are the handle and the message's
 * unique key, and the tag is the event.
 */
public final class AuditTrail {

  public static final QueueId QUEUE = new QueueId("EMQ_SYS_TX_AUDIT", 0);

  private static final int VERSION = 1;

  private AuditTrail() {}

  /**
   * The name of the JSON field with the keys of the transaction's message. The audit record is
   * indexed by these keys too.
   */
  public static final String KEYS = "keys";

  /** The field of an entry in {@code holds} with the unique id of a discarded message. */
  public static final String UNIQUE_ID = "id";

  /**
   * The field that is present if a key or id of a discarded message did not fit into the record.
   */
  public static final String KEYS_OMITTED = "keysOmitted";

  /** The word by which the records with {@link #KEYS_OMITTED} are indexed. */
  public static final String KEYS_OMITTED_WORD = "EMQ_KEYS_OMITTED";

  /** The word by which the records of conflicts are indexed, except for operators' requests. */
  public static final String CONFLICT_WORD = "EMQ_CONFLICT";

  /** The kind of event that an audit record describes. */
  public enum Event {
    DECIDED,
    CONFLICT,
    PARKED,
    REARMED,
    PROPOSED,
    CONFIRMED,
    WITHDRAWN,
    RULES
  }

  /** The handle in records that do not refer to a transaction. */
  private static final String NO_HANDLE = new TxHandle(0, 0).toString();

  /**
   * An operator's change of the check-back rules of a group or topic.
   *
   * @param before the previous overrides of the group or topic, as a JSON object
   * @param after the new overrides
   */
  public record RuleChange(
      Scope scope, String name, String before, String after, String operator) {}

  /** A field value that is already JSON. */
  public record Json(String text) {}

  /** The fields that all events share. */
  public record Subject(String handle, String producerGroup, String uniqueKey, String queue) {}

  /**
   * Returns the record of a rule change, with the operator, the time, and the old and new rules.
   * KEYS is the name of the group or topic.
   */
  public static Mutation.Append ruleChange(RuleChange change, long nowMs) {
    String group = change.scope() == Scope.GROUP ? change.name() : "";
    Map<String, Object> more = new TreeMap<>();
    more.put("scope", change.scope());
    more.put("name", change.name());
    more.put("before", new Json(change.before()));
    more.put("after", new Json(change.after()));
    return record(
        Event.RULES,
        sanitizeKey(change.name()),
        nowMs,
        body(
            Event.RULES,
            new Subject(NO_HANDLE, group, "", ""),
            DecisionMaker.operator(change.operator(), ""),
            nowMs,
            more));
  }

  public static Mutation.Append append(
      Event event, Subject subject, DecisionMaker decider, long nowMs, Map<String, Object> more) {
    String handle = subject.handle();
    String keys =
        subject.uniqueKey().isEmpty() ? handle : handle + " " + sanitizeKey(subject.uniqueKey());
    Collection<String> words = AuditedMessage.allKeys(more);
    if (!words.isEmpty()) {
      keys += words.stream().map(it -> " " + sanitizeKey(it)).collect(Collectors.joining());
    }
    if (event == Event.CONFLICT && decider.kind() != DecisionMaker.Kind.OPERATOR) {
      keys += " " + CONFLICT_WORD;
    }
    return record(event, keys, nowMs, body(event, subject, decider, nowMs, more));
  }

  /**
   * Builds the JSON body of a record. The method runs for every decision, so it avoids an
   * intermediate map and appends each field name as one literal.
   */
  private static String body(
      Event event, Subject subject, DecisionMaker decider, long nowMs, Map<String, Object> more) {
    StringBuilder body = new StringBuilder(512).append("{\"v\":").append(VERSION);
    quote(body.append(",\"event\":"), event.name());
    body.append(",\"at\":").append(nowMs);
    quote(body.append(",\"handle\":"), subject.handle());
    quote(body.append(",\"group\":"), subject.producerGroup());
    quote(body.append(",\"key\":"), subject.uniqueKey());
    quote(body.append(",\"queue\":"), subject.queue());
    quote(body.append(",\"by\":"), decider.kind().name());
    quote(body.append(",\"identity\":"), decider.identity());
    quote(body.append(",\"reason\":"), decider.reason());
    String[] names = more.keySet().toArray(String[]::new);
    Arrays.sort(names);
    for (String name : names) {
      value(body.append(",\"").append(name).append("\":"), Objects.requireNonNull(more.get(name)));
    }
    return body.append('}').toString();
  }

  private static Mutation.Append record(Event event, String keys, long nowMs, String body) {
    String properties =
        MessageProperties.append(
            MessageProperties.append("", MessageProperties.KEYS, keys),
            MessageProperties.TAGS,
            event.name());
    return new Mutation.Append(
        QUEUE,
        new MessageBuilder()
            .queue(QUEUE)
            .bornTimeMs(nowMs)
            .body(body.getBytes(UTF_8))
            .propertiesText(properties)
            .build());
  }

  /**
   * Replaces spaces and control characters, because property values and the entries of KEYS may
   * contain neither spaces nor the separators of the properties' text form.
   */
  public static String sanitizeKey(String text) {
    int plain = 0;
    while (plain < text.length() && text.charAt(plain) > ' ') {
      plain++;
    }
    if (plain == text.length()) {
      return text;
    }
    StringBuilder out = new StringBuilder(text.length());
    text.chars().forEach(c -> out.append(c <= ' ' ? '_' : (char) c));
    return out.toString();
  }

  /** Writes a JSON object of strings, numbers, booleans, lists and nested objects. */
  public static String json(Map<String, ?> fields) {
    StringBuilder out = new StringBuilder(256).append('{');
    fields.forEach((name, value) -> {
      quote(out.append(out.length() > 1 ? "," : ""), name);
      value(out.append(':'), value);
    });
    return out.append('}').toString();
  }

  private static void value(StringBuilder out, Object value) {
    switch (value) {
      case Long number -> out.append(number.longValue());
      case Number number -> out.append(number);
      case Json json -> out.append(json.text());
      case Boolean truth -> out.append(truth.booleanValue());
      case Collection<?> values -> list(out, values);
      case Map<?, ?> fields -> {
        Map<String, Object> named = new LinkedHashMap<>();
        fields.forEach((name, field) -> named.put(name.toString(), field));
        out.append(json(named));
      }
      default -> quote(out, value.toString());
    }
  }

  private static void list(StringBuilder out, Collection<?> values) {
    out.append('[');
    String between = "";
    for (Object value : values) {
      value(out.append(between), value);
      between = ",";
    }
    out.append(']');
  }
}
