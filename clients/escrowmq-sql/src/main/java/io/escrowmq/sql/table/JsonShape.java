package io.escrowmq.sql.table;

import static java.util.Objects.requireNonNull;
import static java.util.stream.Collectors.joining;

import io.escrowmq.sql.row.JsonRowReader;
import io.escrowmq.sql.row.SqlTypes;
import io.escrowmq.sql.row.Timestamps;
import io.escrowmq.sql.row.ValueKind;
import io.escrowmq.sql.script.QueryParser;
import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import org.apache.calcite.rel.type.RelDataType;
import org.apache.calcite.rel.type.RelDataTypeField;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;

/**
 * The schema that is inferred from sample JSON documents for one JSON path: the kinds of values
 * seen there, and the shapes of their members or elements.
 */
public final class JsonShape {
  private static final int MAX_DEPTH = 8;
  private static final int MAX_MEMBERS = 200;
  private static final Pattern USABLE_NAME = Pattern.compile("[^\\p{C}]{1,128}");

  private final int depth;
  private final Set<ValueKind> kinds = EnumSet.noneOf(ValueKind.class);
  private final Map<String, JsonShape> members = new LinkedHashMap<>();
  private @Nullable JsonShape elements;
  private boolean truncated;
  private int count;
  private long integerDigits;
  private int scale;
  private long latestMs = Long.MIN_VALUE;
  private long disorderMs;

  private JsonShape(int depth) {
    this.depth = depth;
  }

  /** Returns the shape of the bodies that are JSON objects. */
  public static JsonShape ofObjects(List<byte[]> bodies) {
    JsonShape shape = new JsonShape(0);
    bodies.stream()
        .filter(JsonShape::isObject)
        .forEach(body -> {
          try (JsonParser in = JsonRowReader.parser(body)) {
            in.nextToken();
            shape.add(in);
          }
        });
    return shape;
  }

  /** Returns the shape of bodies that are one number or one string each. */
  static JsonShape ofTexts(List<String> texts) {
    JsonShape shape = new JsonShape(0);
    for (String text : texts) {
      if (text.strip().matches("-?(0|[1-9]\\d{0,37})(\\.\\d{1,38})?")) {
        shape.addNumber(text.strip());
      } else {
        shape.addText(text);
      }
    }
    return shape;
  }

  private static boolean isObject(byte[] body) {
    try (JsonParser in = JsonRowReader.parser(body)) {
      if (in.nextToken() != JsonToken.START_OBJECT) {
        return false;
      }
      while (!in.streamReadContext().inRoot() && in.nextToken() != null) {
        in.finishToken();
      }
      return in.nextToken() == null;
    } catch (JacksonException e) {
      return false;
    }
  }

  /** Returns the number of values that are not null. */
  public int count() {
    return count;
  }

  public Map<String, JsonShape> members() {
    return Collections.unmodifiableMap(members);
  }

  /**
   * Returns whether members were left out, because there are too many or their names are unusable.
   */
  public boolean isTruncated() {
    return truncated;
  }

  /**
   * Returns how far the sampled timestamps are out of order: the most by which one is older than a
   * timestamp that precedes it in the sample.
   */
  long disorderMs() {
    return disorderMs;
  }

  /**
   * Describes the members, at any depth, whose names differ from a field of the type only in letter
   * case, if that field lacks a value in some objects.
   */
  public List<String> caseMismatches(RelDataType type) {
    List<String> found = new ArrayList<>();
    findCaseMismatches(type, "", found);
    return found.stream().distinct().toList();
  }

  private void findCaseMismatches(RelDataType type, String prefix, List<String> found) {
    if (type.getComponentType() != null && elements != null) {
      elements.findCaseMismatches(type.getComponentType(), prefix, found);
    } else if (type.getValueType() != null) {
      members
          .values()
          .forEach(it -> it.findCaseMismatches(requireNonNull(type.getValueType()), prefix, found));
    } else if (type.isStruct()) {
      type.getFieldList().forEach(it -> checkField(it, type.getFieldNames(), prefix, found));
    }
  }

  private void checkField(
      RelDataTypeField field, List<String> declared, String prefix, List<String> found) {
    JsonShape exact = members.get(field.getName());
    if (exact != null) {
      exact.findCaseMismatches(field.getType(), prefix + field.getName() + ".", found);
    }
    if (exact == null || exact.count < count) {
      members.keySet().stream()
          .filter(it -> it.equalsIgnoreCase(field.getName()) && !declared.contains(it))
          .forEach(it ->
              found.add(
                  "the member %s does not fill %s, because names are case-sensitive; declare the name as the producer writes it"
                      .formatted(prefix + it, prefix + field.getName())));
    }
  }

  private void add(JsonParser in) {
    count += in.currentToken() == JsonToken.VALUE_NULL ? 0 : 1;
    if (depth == MAX_DEPTH) {
      in.skipChildren();
      return;
    }
    switch (in.currentToken()) {
      case START_OBJECT -> addObject(in);
      case START_ARRAY -> {
        kinds.add(ValueKind.ARRAY);
        JsonShape element = elements == null ? new JsonShape(depth + 1) : elements;
        elements = element;
        while (in.nextToken() != JsonToken.END_ARRAY) {
          element.add(in);
        }
      }
      case VALUE_TRUE, VALUE_FALSE -> kinds.add(ValueKind.BOOLEAN);
      case VALUE_NUMBER_INT, VALUE_NUMBER_FLOAT -> addNumber(in.getString());
      case VALUE_STRING -> addText(in.getString());
      default -> {}
    }
  }

  private void addObject(JsonParser in) {
    kinds.add(ValueKind.ROW);
    for (String name = in.nextName(); name != null; name = in.nextName()) {
      in.nextToken();
      if (members.containsKey(name)
          || (members.size() < MAX_MEMBERS && USABLE_NAME.matcher(name).matches())) {
        members.computeIfAbsent(name, it -> new JsonShape(depth + 1)).add(in);
      } else {
        truncated = true;
        in.skipChildren();
      }
    }
  }

  private void addNumber(String text) {
    kinds.add(ValueKind.DECIMAL);
    try {
      BigDecimal number = new BigDecimal(text);
      integerDigits = Math.max(integerDigits, (long) number.precision() - number.scale());
      scale = Math.max(scale, number.scale());
    } catch (NumberFormatException e) {
      kinds.add(ValueKind.STRING);
    }
  }

  private void addText(String text) {
    kinds.add(kinds.contains(ValueKind.STRING) ? ValueKind.STRING : kindOfText(text));
  }

  private ValueKind kindOfText(String text) {
    try {
      if (text.length() == "2026-01-31".length()) {
        Timestamps.parseDate(text);
        return ValueKind.DATE;
      }
      long timeMs = Timestamps.parse(text, null);
      latestMs = Math.max(latestMs, timeMs);
      disorderMs = Math.max(disorderMs, latestMs - timeMs);
      return ValueKind.TIMESTAMP;
    } catch (IllegalArgumentException e) {
      return ValueKind.STRING;
    }
  }

  boolean isMixed() {
    return kinds.size() > 1
        && !kinds.stream().allMatch(it -> it == ValueKind.STRING || it.isTime());
  }

  /**
   * Returns an SQL type that fits all sampled values. Values of mixed kinds get STRING, which reads
   * any JSON value as text.
   */
  String type() {
    ValueKind kind = kinds.size() == 1 ? kinds.iterator().next() : ValueKind.STRING;
    return switch (kind) {
      case DECIMAL -> numberType();
      case TIMESTAMP -> "TIMESTAMP(3)";
      case ARRAY -> "ARRAY<" + requireNonNull(elements).type() + ">";
      case ROW ->
          truncated || members.isEmpty()
              ? "MAP<STRING, STRING>"
              : members.entrySet().stream()
                  .map(it -> QueryParser.quoteName(it.getKey()) + " " + it.getValue().type())
                  .collect(joining(", ", "ROW<", ">"));
      default -> kind.name();
    };
  }

  /**
   * Returns the SQL type for the sampled numbers. The type allows larger numbers than the sample
   * has, and a decimal type has at least two decimal places.
   */
  private String numberType() {
    int places = scale == 0 ? 0 : Math.max(2, scale);
    if (places == 0 && integerDigits <= 18) {
      return "BIGINT";
    } else if (integerDigits + places > SqlTypes.MAX_PRECISION) {
      return integerDigits > 300 ? "STRING" : "DOUBLE";
    }
    return "DECIMAL("
        + (integerDigits + places <= 14 ? 18 : SqlTypes.MAX_PRECISION)
        + ","
        + places
        + ")";
  }
}
