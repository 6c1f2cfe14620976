package io.escrowmq.test.spring;

import io.escrowmq.test.EscrowTest;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.springframework.test.context.ContextConfigurationAttributes;
import org.springframework.test.context.ContextCustomizer;
import org.springframework.test.context.ContextCustomizerFactory;
import org.springframework.test.context.TestContextAnnotationUtils;

/** Adds a server to the application of each test class with {@link EscrowTest}. */
public final class ServerForApplications implements ContextCustomizerFactory {

  /** Instantiated by Spring's test framework, from {@code META-INF/spring.factories}. */
  public ServerForApplications() {}

  @Override
  public @Nullable ContextCustomizer createContextCustomizer(
      Class<?> test, List<ContextConfigurationAttributes> attributes) {
    EscrowTest wanted = TestContextAnnotationUtils.findMergedAnnotation(test, EscrowTest.class);
    return wanted == null ? null : new TestServerContextCustomizer(List.of(wanted.settings()));
  }
}
