package io.escrowmq.server.rest.openapi;

import com.fasterxml.jackson.annotation.JsonFormat;
import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonInclude;
import java.lang.reflect.AnnotatedParameterizedType;
import java.lang.reflect.AnnotatedType;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.RecordComponent;
import java.lang.reflect.Type;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.util.StringUtils;
import tools.jackson.databind.JsonNode;

/** Generates the JSON schemas of request and response bodies from their Java types. */
final class Schemas {

  /**
   * Generated clients name their classes after the schemas, so a released schema keeps its name.
   */
  private static final Map<String, String> RELEASED_NAMES =
      Map.ofEntries(
          Map.entry("AddMessageRequest", "TransactionWriteAddition"),
          Map.entry("BackupFailure", "BackupTrouble"),
          Map.entry("BackupRequest", "BackupWanted"),
          Map.entry("BulkDecisionRunnerRefusal", "ManyDecisionsRefusal"),
          Map.entry("CheckRulesRulesList", "CheckRulesAll"),
          Map.entry("DeadLetterView", "LetterView"),
          Map.entry("DecisionsBulkDecisionRequest", "DecisionsWish"),
          Map.entry("DecisionsSelection", "DecisionsAll"),
          Map.entry("GroupWriteResetResult", "GroupWriteMoved"),
          Map.entry("MessageHistory", "Life"),
          Map.entry("MessageHistoryGroupState", "LifeGroupStanding"),
          Map.entry("MessageHistoryStepKind", "LifeWhat"),
          Map.entry("MessageHistoryStepView", "LifeStepView"),
          Map.entry("DeadLetterChangeRequestPosition", "ResendPlace"),
          Map.entry("DeadLetterChangeRequest", "ResendWish"),
          Map.entry("DeadLetterChangeResult", "ResendResult"),
          Map.entry("DeadLetterChangeRequestSelection", "ResendAll"),
          Map.entry("RightsRequest", "RightsWish"),
          Map.entry("SagaActionRequest", "SagaWish"),
          Map.entry("SagaActionResult", "SagaSteered"),
          Map.entry("SagaManualReplyRequest", "SagaByHand"),
          Map.entry("SagaPage", "SagaFound"),
          Map.entry("SelectedTransactionsGroupCount", "FoundTransactionsKind"),
          Map.entry("SendManualSendRequest", "SendWish"),
          Map.entry("SessionLoginRequest", "SessionLoginWish"),
          Map.entry("StreamDetailsBrokerUsage", "StreamDetailsShare"),
          Map.entry("StreamResetResult", "StreamForgotten"),
          Map.entry("StreamResumedTask", "StreamFreed"),
          Map.entry("TopicChangeRequest", "TopicWish"),
          Map.entry("TopicConsumerView", "TopicReader"),
          Map.entry("TransactionHandlersAddResponse", "TransactionWriteAdded"),
          Map.entry("TransactionHandlersCheckAnswer", "CheckWish"),
          Map.entry("TransactionHandlersEndRequest", "TransactionWriteWish"),
          Map.entry("TransactionHandlersEndResponse", "TransactionWriteDecided"),
          Map.entry("TransactionHandlersOpenRequest", "TransactionWriteOpening"),
          Map.entry("TransactionHandlersOpenResponse", "TransactionWriteOpened"),
          Map.entry("TransactionHeldMessageView", "TransactionMessageOf"),
          Map.entry("TransactionOperatorRequest", "TransactionWish"),
          Map.entry("TransactionPage", "Transactions"),
          Map.entry("UserRequest", "UserWish"));

  private static final Map<Class<?>, Map<String, Object>> SIMPLE =
      Map.ofEntries(
          Map.entry(String.class, Map.of("type", "string")),
          Map.entry(Instant.class, Map.of("type", "string", "format", "date-time")),
          Map.entry(boolean.class, Map.of("type", "boolean")),
          Map.entry(Boolean.class, Map.of("type", "boolean")),
          Map.entry(int.class, Map.of("type", "integer", "format", "int32")),
          Map.entry(Integer.class, Map.of("type", "integer", "format", "int32")),
          Map.entry(long.class, Map.of("type", "integer", "format", "int64")),
          Map.entry(Long.class, Map.of("type", "integer", "format", "int64")),
          Map.entry(double.class, Map.of("type", "number", "format", "double")),
          Map.entry(Double.class, Map.of("type", "number", "format", "double")),
          Map.entry(JsonNode.class, Map.of("type", "object")),
          Map.entry(Object.class, Map.of()));

  private final SourceComments comments;
  private final Map<String, Class<?>> types = new TreeMap<>();
  private final Map<String, Object> all = new TreeMap<>();

  Schemas(SourceComments comments) {
    this.comments = comments;
  }

  /** Every schema that was referred to, by name. */
  Map<String, Object> all() {
    return all;
  }

  /** The schema of a type, or a reference to it. */
  Map<String, Object> of(AnnotatedType annotated) {
    Type type = annotated.getType();
    if (annotated instanceof AnnotatedParameterizedType generic) {
      AnnotatedType[] arguments = generic.getAnnotatedActualTypeArguments();
      Class<?> raw = (Class<?>) ((ParameterizedType) type).getRawType();
      if (Collection.class.isAssignableFrom(raw)) {
        return ordered("type", "array", "items", of(arguments[0]));
      }
      if (Map.class.isAssignableFrom(raw)) {
        return ordered("type", "object", "additionalProperties", of(arguments[1]));
      }
    }
    if (type instanceof Class<?> plain) {
      return of(plain);
    }
    throw new IllegalArgumentException("no schema for " + type);
  }

  private Map<String, Object> of(Class<?> type) {
    Map<String, Object> simple = SIMPLE.get(type);
    if (simple != null) {
      return new TreeMap<>(simple).descendingMap();
    }
    String name = nameOf(type);
    Class<?> known = types.putIfAbsent(name, type);
    if (known == null) {
      all.put(name, Map.of());
      all.put(name, described(type));
    } else if (known != type) {
      throw new IllegalArgumentException(known + " and " + type + " have one name: " + name);
    }
    return ordered("$ref", "#/components/schemas/" + name);
  }

  /**
   * Returns a type's schema name. A nested type gets the name of its controller or view as a
   * prefix.
   */
  private static String nameOf(Class<?> type) {
    Class<?> outermost = type;
    while (outermost.getEnclosingClass() != null) {
      outermost = outermost.getEnclosingClass();
    }
    String about = outermost.getSimpleName().replaceFirst("(Controller|View)$", "");
    String own = type.getSimpleName();
    String subject = about.split("(?<=[a-z])(?=[A-Z])", 2)[0];
    String name = own.startsWith(subject) ? own : about + own;
    return RELEASED_NAMES.getOrDefault(name, name);
  }

  private Map<String, Object> described(Class<?> type) {
    Map<String, Object> schema = new LinkedHashMap<>();
    String text = comments.of(type).text();
    if (!text.isEmpty()) {
      schema.put("description", text);
    }
    if (type.isEnum()) {
      schema.put("description", (text + constants(type)).strip());
      schema.put("type", "string");
      schema.put("enum", Arrays.stream(type.getEnumConstants()).map(Object::toString).toList());
    } else if (type.isSealed()) {
      schema.put("oneOf", Arrays.stream(type.getPermittedSubclasses()).map(this::of).toList());
    } else if (type.isRecord()) {
      members(type, schema);
    } else {
      throw new IllegalArgumentException("no schema for " + type);
    }
    return schema;
  }

  private String constants(Class<?> type) {
    StringBuilder list = new StringBuilder();
    for (Object constant : type.getEnumConstants()) {
      String said = comments.of(type, constant.toString()).text();
      list.append(said.isEmpty() ? "" : "\n- `" + constant + "`: " + said);
    }
    return list.isEmpty() ? "" : "\n" + list;
  }

  private void members(Class<?> type, Map<String, Object> schema) {
    JsonInclude include = type.getAnnotation(JsonInclude.class);
    boolean leftOut = include != null && include.value() == JsonInclude.Include.NON_NULL;
    Map<String, Object> members = new LinkedHashMap<>();
    List<String> required = new ArrayList<>();
    Map<String, String> said = comments.of(type).parameters();
    for (RecordComponent component : type.getRecordComponents()) {
      Map<String, Object> member = new LinkedHashMap<>(of(component.getAnnotatedType()));
      if (acceptsSingleValue(component)) {
        member = ordered("oneOf", List.of(member, member.get("items")));
      }
      if (said.containsKey(component.getName())) {
        member.put("description", said.get(component.getName()));
      }
      if (!isNullable(component)
          || RequiredMembers.ofSchema(nameOf(type)).contains(component.getName())) {
        required.add(component.getName());
      } else if (!leftOut && component.getAnnotation(JsonInclude.class) == null) {
        member = orNull(member);
      }
      members.put(component.getName(), member);
    }
    addGetters(type, members);
    schema.put("type", "object");
    if (!required.isEmpty()) {
      schema.put("required", required);
    }
    schema.put("properties", members);
  }

  /** Jackson also writes a record's public getters. */
  private static void addGetters(Class<?> type, Map<String, Object> members) {
    Arrays.stream(type.getMethods())
        .filter(it ->
            it.getName().matches("is[A-Z].*")
                && it.getParameterCount() == 0
                && !it.isAnnotationPresent(JsonIgnore.class))
        .map(it -> StringUtils.uncapitalize(it.getName().substring("is".length())))
        .sorted()
        .forEach(it -> members.putIfAbsent(it, ordered("type", "boolean", "readOnly", true)));
  }

  /** Whether a list may also be written as its only element. */
  private static boolean acceptsSingleValue(RecordComponent component) {
    JsonFormat format = component.getAccessor().getAnnotation(JsonFormat.class);
    return format != null
        && List.of(format.with()).contains(JsonFormat.Feature.ACCEPT_SINGLE_VALUE_AS_ARRAY);
  }

  private static Map<String, Object> orNull(Map<String, Object> schema) {
    if (schema.get("type") instanceof String type) {
      schema.put("type", List.of(type, "null"));
      return schema;
    }
    if (schema.get("oneOf") instanceof List<?> choices) {
      schema.put(
          "oneOf", Stream.concat(choices.stream(), Stream.of(ordered("type", "null"))).toList());
    }
    if (!schema.containsKey("$ref")) {
      return schema;
    }
    Map<String, Object> either = new LinkedHashMap<>();
    either.put("oneOf", List.of(ordered("$ref", schema.remove("$ref")), ordered("type", "null")));
    either.putAll(schema);
    return either;
  }

  /** Whether the value may be missing. */
  static boolean isNullable(RecordComponent component) {
    return component.getAnnotatedType().isAnnotationPresent(Nullable.class);
  }

  /** An object with its members in this order. */
  static Map<String, Object> ordered(Object... namesAndValues) {
    Map<String, Object> object = new LinkedHashMap<>();
    for (int i = 0; i < namesAndValues.length; i += 2) {
      object.put((String) namesAndValues[i], namesAndValues[i + 1]);
    }
    return object;
  }
}
