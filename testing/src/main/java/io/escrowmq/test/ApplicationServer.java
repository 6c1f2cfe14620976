package io.escrowmq.test;

import io.escrowmq.saga.SagaJson;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.platform.commons.support.AnnotationSupport;
import org.springframework.test.context.BootstrapWith;
import org.springframework.test.context.junit.jupiter.SpringExtension;

/** The server that belongs to a test's Spring application. Loaded only where there is Spring. */
final class ApplicationServer {

  private ApplicationServer() {}

  static boolean isUsedBy(ExtensionContext test) {
    return AnnotationSupport.isAnnotated(test.getRequiredTestClass(), BootstrapWith.class);
  }

  static TestSteps steps(ExtensionContext test) {
    return new TestSteps(
        of(test), SpringExtension.getApplicationContext(test).getBean(SagaJson.class));
  }

  static EscrowServer of(ExtensionContext test) {
    return SpringExtension.getApplicationContext(test).getBean(EscrowServer.class);
  }
}
