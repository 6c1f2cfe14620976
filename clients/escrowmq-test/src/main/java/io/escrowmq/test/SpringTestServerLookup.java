package io.escrowmq.test;

import io.escrowmq.saga.SagaJson;
import io.escrowmq.spring.SagaServices;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.platform.commons.support.AnnotationSupport;
import org.springframework.context.ApplicationContext;
import org.springframework.test.context.BootstrapWith;
import org.springframework.test.context.junit.jupiter.SpringExtension;

/** Finds the server of a test's Spring application. Loaded only if Spring is present. */
final class SpringTestServerLookup {

  private SpringTestServerLookup() {}

  static boolean isUsedBy(ExtensionContext test) {
    return AnnotationSupport.isAnnotated(test.getRequiredTestClass(), BootstrapWith.class);
  }

  static TestSteps steps(ExtensionContext test) {
    ApplicationContext application = SpringExtension.getApplicationContext(test);
    return new TestSteps(
        of(test),
        application.getBean(SagaJson.class),
        step ->
            application.getBeanProvider(SagaServices.class).stream()
                .anyMatch(it -> it.serves(step)));
  }

  static EscrowServer of(ExtensionContext test) {
    return SpringExtension.getApplicationContext(test).getBean(EscrowServer.class);
  }
}
