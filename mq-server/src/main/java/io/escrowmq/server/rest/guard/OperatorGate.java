package io.escrowmq.server.rest.guard;

import io.escrowmq.server.rest.Doors;
import io.escrowmq.server.rest.ForApplications;
import io.escrowmq.server.rest.Needs;
import io.escrowmq.spi.protocol.security.Role;
import jakarta.servlet.DispatcherType;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import org.springframework.stereotype.Component;
import org.springframework.web.method.HandlerMethod;
import org.springframework.web.servlet.HandlerInterceptor;
import org.springframework.web.servlet.config.annotation.InterceptorRegistry;
import org.springframework.web.servlet.config.annotation.WebMvcConfigurer;

/**
 * Rejects callers that lack the role which a route requires through {@link Needs}, before the request's body is read. Controllers marked {@link ForApplications} are exempt.
 */
@Component
record OperatorGate(Doors doors) implements HandlerInterceptor, WebMvcConfigurer {

  @Override
  public void addInterceptors(InterceptorRegistry registry) {
    registry.addInterceptor(this);
  }

  @Override
  public boolean preHandle(
      HttpServletRequest request, HttpServletResponse response, Object handler) {
    boolean forAll =
        request.getDispatcherType() == DispatcherType.ERROR
            || (handler instanceof HandlerMethod method
                && method.getBeanType().isAnnotationPresent(ForApplications.class));
    if (!forAll) {
      doors.current().authority().requireRole(role(handler));
    }
    return true;
  }

  private static Role role(Object handler) {
    Needs needs = null;
    if (handler instanceof HandlerMethod method) {
      needs = method.getMethodAnnotation(Needs.class);
      needs = needs == null ? method.getBeanType().getAnnotation(Needs.class) : needs;
    }
    return needs == null ? Role.ADMIN : needs.value();
  }
}
