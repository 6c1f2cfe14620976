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
 * Health and metrics on a port of their own ({@code management.server.port}) have a context of
 * their own, which does not see the filters of the REST API: this puts the guard there too.
 */
@ManagementContextConfiguration(value = ManagementContextType.CHILD, proxyBeanMethods = false)
@Conditional(ManagementPortGuard.BelowTheApi.class)
class ManagementPortGuard {

  @Bean
  FilterRegistrationBean<RestGuard> guardOfManagementPort(RestGuard guard) {
    FilterRegistrationBean<RestGuard> registration = new FilterRegistrationBean<>(guard);
    registration.setOrder(Ordered.HIGHEST_PRECEDENCE + 10);
    return registration;
  }

  @Bean
  WebServerSetup serverOfManagementPort(EscrowSettings settings) {
    return new WebServerSetup(settings);
  }

  @Bean
  FilterRegistrationBean<PageGuard> pagesAtManagementPort(PageGuard guard) {
    FilterRegistrationBean<PageGuard> registration = new FilterRegistrationBean<>(guard);
    registration.setOrder(Ordered.HIGHEST_PRECEDENCE + 3);
    return registration;
  }

  /** False in the context of the REST API itself, which finds this class among its own. */
  static final class BelowTheApi implements Condition {

    @Override
    public boolean matches(ConditionContext context, AnnotatedTypeMetadata metadata) {
      return context.getBeanFactory() != null
          && context.getBeanFactory().getParentBeanFactory() != null;
    }
  }
}
