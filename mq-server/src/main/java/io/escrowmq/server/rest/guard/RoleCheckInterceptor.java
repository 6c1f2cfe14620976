package io.escrowmq.server.rest.guard;

import io.escrowmq.server.rest.BrokerResolver;
import io.escrowmq.server.rest.ForApplications;
import io.escrowmq.server.rest.RequiresRole;
import io.escrowmq.server.rest.UnmaskParameterFilter;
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
 * Rejects callers that lack the role which a route requires through {@link RequiresRole}, before
 * the request's body is read. Controllers marked {@link ForApplications} are exempt.
 */
@Component
record RoleCheckInterceptor(BrokerResolver brokers)
    implements HandlerInterceptor, WebMvcConfigurer {

  @Override
  public void addInterceptors(InterceptorRegistry registry) {
    registry.addInterceptor(this);
  }

  @Override
  public boolean preHandle(
      HttpServletRequest request, HttpServletResponse response, Object handler) {
    boolean exempt =
        request.getDispatcherType() == DispatcherType.ERROR
            || (handler instanceof HandlerMethod method
                && method.getBeanType().isAnnotationPresent(ForApplications.class));
    if (!exempt) {
      brokers.current().authority().requireRole(role(handler));
    }
    UnmaskParameterFilter.check(brokers.caller());
    return true;
  }

  private static Role role(Object handler) {
    RequiresRole requiresRole = null;
    if (handler instanceof HandlerMethod method) {
      requiresRole = method.getMethodAnnotation(RequiresRole.class);
      requiresRole =
          requiresRole == null
              ? method.getBeanType().getAnnotation(RequiresRole.class)
              : requiresRole;
    }
    return requiresRole == null ? Role.ADMIN : requiresRole.value();
  }
}
