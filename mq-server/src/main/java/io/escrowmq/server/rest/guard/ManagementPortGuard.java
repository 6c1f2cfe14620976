package io.escrowmq.server.rest.guard;

import io.escrowmq.server.settings.EscrowSettings;
import org.springframework.boot.actuate.autoconfigure.web.ManagementContextConfiguration;
import org.springframework.boot.actuate.autoconfigure.web.ManagementContextType;
import org.springframework.boot.web.servlet.FilterRegistrationBean;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Condition;
import org.springframework.context.annotation.ConditionContext;
import org.springframework.context.annotation.Conditional;
import org.springframework.core.Ordered;
import org.springframework.core.type.AnnotatedTypeMetadata;

/**
 * Installs the REST API's guards on the separate port for health and metrics ({@code
 * management.server.port}). That port has its own application context, which does not see the REST
 * API's filters.
 */
@ManagementContextConfiguration(value = ManagementContextType.CHILD, proxyBeanMethods = false)
@Conditional(ManagementPortGuard.InChildContext.class)
class ManagementPortGuard {

  @Bean
  FilterRegistrationBean<AuthenticationFilter> guardOfManagementPort(AuthenticationFilter guard) {
    FilterRegistrationBean<AuthenticationFilter> registration = new FilterRegistrationBean<>(guard);
    registration.setOrder(Ordered.HIGHEST_PRECEDENCE + 10);
    return registration;
  }

  @Bean
  WebServerCustomizer serverOfManagementPort(EscrowSettings settings) {
    return new WebServerCustomizer(settings);
  }

  @Bean
  FilterRegistrationBean<CrossSiteRequestFilter> pagesAtManagementPort(
      CrossSiteRequestFilter guard) {
    FilterRegistrationBean<CrossSiteRequestFilter> registration =
        new FilterRegistrationBean<>(guard);
    registration.setOrder(Ordered.HIGHEST_PRECEDENCE + 3);
    return registration;
  }

  /**
   * Matches only in the child context. The REST API's own context also finds this class by
   * component scan, and must skip it.
   */
  static final class InChildContext implements Condition {

    @Override
    public boolean matches(ConditionContext context, AnnotatedTypeMetadata metadata) {
      return context.getBeanFactory() != null
          && context.getBeanFactory().getParentBeanFactory() != null;
    }
  }
}
