package io.escrowmq.server.rest.forwarding;

import io.escrowmq.server.rest.AnsweredBy;
import io.escrowmq.server.rest.AnsweredBy.RouteTarget;
import io.escrowmq.server.rest.BrokerStreams;
import io.escrowmq.server.rest.MergeFunction;
import io.escrowmq.server.rest.MergedBy;
import io.escrowmq.server.rest.QueryParameterCheck;
import io.escrowmq.server.rest.StreamMergedBy;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.util.Arrays;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.stereotype.Component;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.method.HandlerMethod;
import org.springframework.web.servlet.mvc.method.RequestMappingInfo;
import org.springframework.web.servlet.mvc.method.annotation.RequestMappingHandlerMapping;
import org.springframework.web.util.ServletRequestPathUtils;

/**
 * Resolves the route of a request from the controllers' annotations, before the request reaches
 * them.
 *
 * @param mappings resolved at the first request, because filters are created before the mappings
 */
@Component
record RouteResolver(ObjectProvider<RequestMappingHandlerMapping> mappings) {

  private static final Route LOCAL_ROUTE =
      new Route(
          RouteTarget.THIS_SERVER, false, false, Optional.empty(), Optional.empty(), Set.of());

  /**
   * A route of the REST API.
   *
   * @param answeredBy the server or broker that handles the route
   * @param streamed whether the response is streamed and can have any length
   * @param usesPlanner whether the route declares {@link UsesPlanner}
   * @param merge the function that the route declares with {@link MergedBy}
   * @param streamMerge the function that the route declares with {@link StreamMergedBy}
   * @param parameters the names of the query parameters
   */
  record Route(
      RouteTarget answeredBy,
      boolean streamed,
      boolean usesPlanner,
      Optional<Class<? extends MergeFunction>> merge,
      Optional<Class<? extends BrokerStreams.StreamMerge>> streamMerge,
      Set<String> parameters) {

    static Route of(HandlerMethod handler) {
      AnsweredBy annotation = handler.getMethodAnnotation(AnsweredBy.class);
      annotation =
          annotation == null ? handler.getBeanType().getAnnotation(AnsweredBy.class) : annotation;
      boolean streamed =
          handler.isVoid()
              && Arrays.asList(handler.getMethod().getParameterTypes())
                  .contains(HttpServletResponse.class);
      return new Route(
          annotation == null ? RouteTarget.ONE_BROKER : annotation.value(),
          streamed,
          handler.hasMethodAnnotation(UsesPlanner.class),
          Optional.ofNullable(handler.getMethodAnnotation(MergedBy.class)).map(MergedBy::value),
          Optional.ofNullable(handler.getMethodAnnotation(StreamMergedBy.class))
              .map(StreamMergedBy::value),
          QueryParameterCheck.knownNames(handler));
    }
  }

  /** Returns the route of a request. Requests outside the REST API are handled by this server. */
  Route of(HttpServletRequest request) {
    return handlerOf(request).map(Route::of).orElse(LOCAL_ROUTE);
  }

  Optional<HandlerMethod> handlerOf(HttpServletRequest request) {
    var _ =
        ServletRequestPathUtils.parseAndCache(
            request); // matching requires the parsed path in the request
    return mappings.stream()
        .flatMap(mapping -> mapping.getHandlerMethods().entrySet().stream())
        .filter(route -> route.getValue().getBeanType().isAnnotationPresent(RestController.class))
        .flatMap(route -> matching(route.getKey(), route.getValue(), request))
        .min((one, other) -> one.getKey().compareTo(other.getKey(), request))
        .map(Map.Entry::getValue);
  }

  private static Stream<Map.Entry<RequestMappingInfo, HandlerMethod>> matching(
      RequestMappingInfo route, HandlerMethod handler, HttpServletRequest request) {
    return Optional.ofNullable(route.getMatchingCondition(request)).stream()
        .map(match -> Map.entry(match, handler));
  }
}
