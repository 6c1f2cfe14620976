package io.escrowmq.server.rest.guard;

import io.escrowmq.server.rest.ApiException;
import jakarta.servlet.DispatcherType;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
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
 * Rejects the query parameter {@code preview} on a route that would ignore it and make the change.
 */
@Component
record PreviewCheckInterceptor() implements HandlerInterceptor, WebMvcConfigurer {

  private static final String PREVIEW = "preview";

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
        && asksForPreview(request.getQueryString())
        && handler instanceof HandlerMethod method
        && Stream.of(method.getMethodParameters())
            .noneMatch(PreviewCheckInterceptor::bindsPreview)) {
      throw ApiException.invalid(
          "This route has no query parameter 'preview'; nothing was changed",
          "Some routes take 'preview' in the body, and the others have no preview: see GET /api/v1/openapi.json.");
    }
    return true;
  }

  /** Reads the query string, because {@code getParameter} would consume a form-encoded body. */
  private static boolean asksForPreview(@Nullable String query) {
    return query != null
        && Stream.of(query.split("&", -1))
            .anyMatch(it -> it.split("=", 2)[0].equals(PREVIEW) && !it.equals(PREVIEW + "=false"));
  }

  private static boolean bindsPreview(MethodParameter parameter) {
    Class<?> type = parameter.getParameterType();
    return parameter.getParameter().getName().equals(PREVIEW)
        || (!parameter.hasParameterAnnotation(RequestBody.class)
            && type.isRecord()
            && Stream.of(type.getRecordComponents()).anyMatch(it -> it.getName().equals(PREVIEW)));
  }
}
