package io.escrowmq.test;

import io.escrowmq.saga.SagaJson;
import io.escrowmq.spring.internal.sagas.SagaServices;
import java.util.List;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.platform.commons.support.AnnotationSupport;
import org.springframework.context.ApplicationContext;
import org.springframework.test.context.BootstrapWith;
import org.springframework.test.context.TestContextAnnotationUtils;
import org.springframework.test.context.junit.jupiter.SpringExtension;

/** Finds the server of a test's Spring application. Loaded only if Spring is present. */
final class SpringTestServerLookup {

  private SpringTestServerLookup() {}

  /** Whether Spring creates an application with a server for the test class. */
  static boolean isUsedBy(ExtensionContext test) {
    Class<?> type = test.getRequiredTestClass();
    return TestContextAnnotationUtils.hasAnnotation(type, EscrowTest.class) && isSpringTest(type);
  }

  private static boolean isSpringTest(Class<?> type) {
    return AnnotationSupport.isAnnotated(type, BootstrapWith.class)
        || AnnotationSupport.findRepeatableAnnotations(type, ExtendWith.class).stream()
            .anyMatch(it -> List.of(it.value()).contains(SpringExtension.class))
        || (TestContextAnnotationUtils.searchEnclosingClass(type)
            && isSpringTest(type.getEnclosingClass()));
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
