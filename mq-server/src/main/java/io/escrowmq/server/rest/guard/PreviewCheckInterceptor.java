package io.escrowmq.server.rest.guard;

import io.escrowmq.server.rest.ApiException;
import jakarta.servlet.DispatcherType;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.core.MethodParameter;
import org.springframework.stereotype.Component;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.method.HandlerMethod;
import org.springframework.web.servlet.HandlerInterceptor;
import org.springframework.web.servlet.config.annotation.InterceptorRegistry;
import org.springframework.web.servlet.config.annotation.WebMvcConfigurer;

/**
 * Rejects the query parameters {@code preview} and {@code expected} on a route that would ignore
 * them and make the change.
 */
@Component
record PreviewCheckInterceptor() implements HandlerInterceptor, WebMvcConfigurer {

  private static final List<String> SAFEGUARDS = List.of("preview", "expected");

  @Override
  public void addInterceptors(InterceptorRegistry registry) {
    // Runs after the role check.
    registry.addInterceptor(this).order(1);
  }

  @Override
  public boolean preHandle(
      HttpServletRequest request, HttpServletResponse response, Object handler) {
    if (request.getDispatcherType() == DispatcherType.REQUEST
        && !request.getMethod().equals("GET")
        && handler instanceof HandlerMethod method) {
      for (String name : SAFEGUARDS) {
        if (isRequested(request.getQueryString(), name)
            && Stream.of(method.getMethodParameters()).noneMatch(it -> binds(it, name))) {
          throw ApiException.invalid(
              "This route has no query parameter '" + name + "'; nothing was changed",
              "Some routes take it in the body, and the others have no preview: see GET /api/v1/openapi.json.");
        }
      }
    }
    return true;
  }

  /**
   * Whether the query string has the parameter with another value than false. Parses the string
   * itself, because {@code getParameter} would consume a form-encoded body.
   */
  private static boolean isRequested(@Nullable String query, String name) {
    return query != null
        && Stream.of(query.split("&", -1))
            .anyMatch(it -> it.split("=", 2)[0].equals(name) && !it.equals(name + "=false"));
  }

  private static boolean binds(MethodParameter parameter, String name) {
    Class<?> type = parameter.getParameterType();
    return parameter.getParameter().getName().equals(name)
        || (!parameter.hasParameterAnnotation(RequestBody.class)
            && type.isRecord()
            && Stream.of(type.getRecordComponents()).anyMatch(it -> it.getName().equals(name)));
  }
}
