package io.escrowmq.server.rest;

import io.escrowmq.http.api.JsonRequests;
import java.lang.reflect.RecordComponent;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.springframework.core.MethodParameter;
import org.springframework.web.bind.annotation.DeleteMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.method.HandlerMethod;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.JsonNode;

/**
 * Refuses the input that a destructive route would ignore, in the query or in the body, because an
 * ignored filter or safeguard widens the request. A route is destructive if its method is DELETE or
 * it has a preview. Immutable.
 */
public final class DestructiveRequestCheck {

  /** The member that has the filters of a bulk request. */
  private static final String FILTERS = "all";

  /** The parameter with which HTTP libraries bypass caches. */
  private static final String CACHE_BUSTER = "_";

  private static final Set<String> CONSENTS = Set.of("confirm", "force", "yes");

  /** The parameter that every route takes for the audit log. */
  public static final String REASON = "reason";

  private final Set<String> queryNames;
  private final Map<String, Class<?>> members = new HashMap<>();
  private final boolean takesBody;
  private final boolean destructive;

  public DestructiveRequestCheck(HandlerMethod route) {
    Optional<Class<?>> body =
        Stream.of(route.getMethodParameters())
            .filter(it -> it.hasParameterAnnotation(RequestBody.class))
            .findFirst()
            .map(MethodParameter::getParameterType);
    if (body.filter(Class::isRecord).isPresent()) {
      for (RecordComponent member : body.get().getRecordComponents()) {
        members.put(member.getName(), member.getType());
      }
    }
    queryNames = QueryParameterCheck.knownNames(route);
    takesBody = body.isPresent();
    destructive =
        route.hasMethodAnnotation(DeleteMapping.class)
            || queryNames.contains("preview")
            || members.containsKey("preview");
  }

  /** Whether the route needs the check. Any route without a body would ignore a safeguard there. */
  public boolean applies() {
    return destructive || !takesBody;
  }

  /**
   * Throws an {@link ApiException} unless the route honours the whole request.
   *
   * @return the reason in a body that the route does not read, for the caller to pass on as a query
   *     parameter
   */
  public Optional<String> check(Map<String, String[]> query, byte[] body) {
    JsonNode json;
    try {
      json = JsonRequests.MAPPER.readTree(body);
    } catch (JacksonException e) {
      // A route with a body reports the syntax error when it binds the body.
      json = JsonRequests.MAPPER.getNodeFactory().stringNode("malformed");
    }
    if (!takesBody) {
      refuseBody(json, query);
    }
    if (destructive) {
      for (Map.Entry<String, String[]> parameter : query.entrySet()) {
        checkParameter(parameter.getKey(), List.of(parameter.getValue()), json);
      }
      refuseEmptyMembers(json);
    }
    return json.path(REASON).stringValueOpt().filter(_ -> !takesBody && !query.containsKey(REASON));
  }

  private void refuseBody(JsonNode body, Map<String, String[]> query) {
    for (Map.Entry<String, JsonNode> member : body.properties()) {
      String name = member.getKey();
      if ((destructive || isSafeguard(name)) && !isHonoured(name, member.getValue(), query)) {
        throw refusal("This route does not take '" + name + "' in the body", placeOf(name));
      }
    }
    if (destructive && !body.isObject() && !body.isMissingNode() && !body.isNull()) {
      throw refusal("This route takes no body", listParameters());
    }
  }

  private boolean isHonoured(String name, JsonNode member, Map<String, String[]> query) {
    String[] values = queryNames.contains(name) ? query.get(name) : null;
    return name.equals(REASON)
        || member.isNull()
        || isSwitchedOff(name, member.toString())
        || isConsent(name, member.toString())
        || (values != null && repeatsMember(values[0], member));
  }

  /** Ignoring a caller's consent can only narrow the request. */
  private static boolean isConsent(String name, String value) {
    return CONSENTS.contains(name) && value.equalsIgnoreCase("true");
  }

  private void checkParameter(String name, List<String> values, JsonNode body) {
    if (isSafeguard(name) && Set.copyOf(values).size() > 1) {
      throw refusal("The query parameter '" + name + "' has several values", "Give one value.");
    }
    if (queryNames.contains(name) || name.equals(CACHE_BUSTER)) {
      return;
    }
    for (String value : values) {
      if (!isSwitchedOff(name, value)
          && !isConsent(name, value)
          && !repeatsMember(value, body.path(name))) {
        QueryParameterCheck.refuseMisspelling(name, queryNames);
        throw refusal("This route has no query parameter '" + name + "'", placeOf(name));
      }
    }
  }

  private static boolean repeatsMember(String value, JsonNode member) {
    return member.isValueNode() && member.asString().equals(value);
  }

  /** An empty filter matches everything, and an empty number or flag is bound as absent. */
  private void refuseEmptyMembers(JsonNode body) {
    Stream.concat(
            body.properties().stream()
                .filter(
                    it -> !members.getOrDefault(it.getKey(), String.class).equals(String.class)),
            body.path(FILTERS).properties().stream())
        .filter(it -> it.getValue().isString() && it.getValue().asString().isBlank())
        .findFirst()
        .ifPresent(it -> {
          throw refusal(
              "'" + it.getKey() + "' is empty",
              "Give a value, or omit '"
                  + it.getKey()
                  + "'. In a script, look for an unset variable.");
        });
  }

  private String placeOf(String name) {
    String intended = QueryParameterCheck.safeguardOf(name).orElse(name);
    if (queryNames.contains(intended)) {
      return "Send '" + intended + "' in the query.";
    }
    return members.containsKey(intended)
        ? "Send '" + intended + "' in the body."
        : listParameters();
  }

  private String listParameters() {
    return "The query parameters are "
        + String.join(", ", queryNames)
        + "; see GET /api/v1/openapi.json.";
  }

  private static boolean isSafeguard(String name) {
    return QueryParameterCheck.safeguardOf(name).isPresent();
  }

  private static boolean isSwitchedOff(String name, String value) {
    return isSafeguard(name) && value.equals("false");
  }

  private static ApiException refusal(String cause, String remedy) {
    return ApiException.invalid(cause + "; nothing was changed", remedy);
  }
}
