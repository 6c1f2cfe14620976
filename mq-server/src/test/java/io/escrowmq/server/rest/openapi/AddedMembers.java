package io.escrowmq.server.rest.openapi;

import static io.escrowmq.server.rest.openapi.Schemas.ordered;

import io.escrowmq.server.rest.AnsweredBy;
import io.escrowmq.server.rest.MergedBy;
import java.lang.reflect.Method;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;

/** Declares the members that merges and response advices add to the records of controllers. */
final class AddedMembers {

  private static final Map<String, Object> BROKER =
      ordered("type", "string", "description", "in a cluster, the broker that has this data");

  private final Schemas schemas;

  AddedMembers(Schemas schemas) {
    this.schemas = schemas;
  }

  void declare(String verb, Method route, Map<String, Object> response) {
    for (Map<String, Object> members : membersOf(response)) {
      members.putIfAbsent(
          "leftOut", ordered("type", "string", "description", "why the response omits data"));
      if (isOfCatalog(route)) {
        if (!verb.equals("get")) {
          members.putIfAbsent(
              "pendingBrokers", names("the brokers that will apply the change later"));
        }
      } else if (route.isAnnotationPresent(MergedBy.class)) {
        List.copyOf(members.values()).stream()
            .flatMap(member -> membersOf(asMap(member).get("items")).stream())
            .forEach(entry -> entry.putIfAbsent("broker", BROKER));
        if (members.containsKey("well")) {
          membersOf(asMap(members.get("findings")).get("items"))
              .forEach(finding ->
                  finding.putIfAbsent("brokers", names("the brokers that report the finding")));
        }
        if (members.containsKey("acknowledged")) {
          members.putIfAbsent("brokers", names("the brokers that report the finding"));
        }
        members.putIfAbsent("broker", BROKER);
        members.putIfAbsent("missingBrokers", names("the brokers that did not respond"));
      }
    }
  }

  private static boolean isOfCatalog(Method route) {
    return Stream.of(route, route.getDeclaringClass())
        .map(it -> it.getAnnotation(AnsweredBy.class))
        .filter(Objects::nonNull)
        .limit(1)
        .anyMatch(it -> it.value() == AnsweredBy.RouteTarget.CATALOG);
  }

  /** Returns the properties of each object that a schema allows. */
  private List<Map<String, Object>> membersOf(Object schema) {
    Map<String, Object> keywords = asMap(schema);
    if (keywords.get("$ref") instanceof String reference) {
      return membersOf(schemas.all().get(reference.substring(reference.lastIndexOf('/') + 1)));
    }
    if (keywords.get("oneOf") instanceof List<?> choices) {
      return choices.stream().flatMap(it -> membersOf(it).stream()).toList();
    }
    return Stream.ofNullable(keywords.get("properties")).map(AddedMembers::asMap).toList();
  }

  @SuppressWarnings("unchecked")
  private static Map<String, Object> asMap(Object value) {
    return value == null ? Map.of() : (Map<String, Object>) value;
  }

  static Map<String, Object> names(String description) {
    return ordered("type", "array", "items", ordered("type", "string"), "description", description);
  }
}
