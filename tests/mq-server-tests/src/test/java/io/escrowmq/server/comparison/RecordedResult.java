package io.escrowmq.server.comparison;

import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** The result of one operation, with the rules by which it is compared. */
final class RecordedResult {

  /** Members that say where data is, or that depend on the elapsed time. */
  private static final List<String> NEVER_COMPARED =
      List.of(
          "broker",
          "brokers",
          "queue",
          "queues",
          "offset",
          "offsets",
          "queueOffset",
          "auditOffset",
          "position",
          "offsetMessageId",
          "receipt",
          "receipts",
          "nextCursor",
          "previewCursor",
          "scanned",
          "version",
          "title",
          "instance",
          "lagMs",
          "inPerSecond",
          "outPerSecond",
          "sizeBytes",
          "cause",
          "active",
          "csrf");

  private static final Pattern GENERATED =
      Pattern.compile(
          "\\d{4}-\\d\\d-\\d\\dT[\\d:.]+Z|\\p{XDigit}{32,}|\\b\\d{13}\\b|(?<=127\\.0\\.0\\.\\d):\\d+");

  private final String operation;
  private final int status;
  private final JsonNode json;
  private final Set<String> ignored = new HashSet<>(NEVER_COMPARED);
  private UnaryOperator<JsonNode> selection = UnaryOperator.identity();
  private boolean ordered = true;
  private boolean refusal;

  /**
   * The status is that of HTTP, or an exit code. A body that is not JSON becomes a list of lines.
   */
  RecordedResult(String operation, int status, String body) {
    this.operation = operation;
    this.status = status;
    JsonMapper mapper = JsonMapper.shared();
    List<?> values =
        body.startsWith("{") || body.startsWith("[")
            ? mapper
                .readerFor(JsonNode.class)
                .without(DeserializationFeature.FAIL_ON_TRAILING_TOKENS)
                .readValues(body)
                .readAll()
            : body.lines().toList();
    this.json =
        mapper.valueToTree(body.startsWith("{") && values.size() == 1 ? values.getFirst() : values);
  }

  String operation() {
    return operation;
  }

  int status() {
    return status;
  }

  JsonNode json() {
    return json;
  }

  String text(String pointer) {
    return json.requiredAt(pointer).asString();
  }

  /** Declares that the operation must fail. */
  RecordedResult refused() {
    refusal = true;
    return this;
  }

  /** Declares that a single server promises no order either. */
  RecordedResult unordered() {
    ordered = false;
    return this;
  }

  RecordedResult without(String... members) {
    ignored.addAll(List.of(members));
    return this;
  }

  /** Compares only a part of a successful result. */
  RecordedResult select(Function<JsonNode, Object> part) {
    selection = it -> JsonMapper.shared().valueToTree(part.apply(it));
    return this;
  }

  RecordedResult only(String... members) {
    return select(it -> Stream.of(members).map(it::findValues).toList());
  }

  boolean succeeded() {
    return status == 0 || status / 100 == 2;
  }

  boolean isAsDeclared() {
    return succeeded() != refusal;
  }

  String comparable() {
    return status + " " + canonical(succeeded() ? selection.apply(json) : json);
  }

  private String canonical(JsonNode node) {
    if (node.isObject()) {
      return node.propertyStream()
          .filter(it ->
              !ignored.contains(it.getKey())
                  && !it.getValue().isNull()
                  && !(it.getValue().isArray() && it.getValue().isEmpty()))
          .map(it -> it.getKey() + "=" + canonical(it.getValue()))
          .sorted()
          .collect(Collectors.joining(", ", "{", "}"));
    }
    if (node.isArray()) {
      Stream<String> entries = node.valueStream().map(this::canonical);
      return (ordered ? entries : entries.sorted()).toList().toString();
    }
    return GENERATED.matcher(node.asString()).replaceAll("*");
  }

  @Override
  public String toString() {
    return operation + ": " + status + " " + json;
  }
}
