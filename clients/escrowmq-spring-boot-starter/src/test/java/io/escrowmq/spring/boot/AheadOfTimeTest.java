package io.escrowmq.spring.boot;

import static org.assertj.core.api.Assertions.assertThat;
import static org.springframework.aot.hint.predicate.RuntimeHintsPredicates.reflection;

import io.escrowmq.spring.EscrowListener;
import io.escrowmq.spring.EscrowListeners;
import org.junit.jupiter.api.Test;
import org.springframework.aot.hint.RuntimeHints;
import org.springframework.aot.test.generate.TestGenerationContext;
import org.springframework.boot.test.util.TestPropertyValues;
import org.springframework.context.ApplicationContextInitializer;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.context.aot.ApplicationContextAotGenerator;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.core.test.tools.CompileWithForkedClassLoader;
import org.springframework.core.test.tools.TestCompiler;
import org.springframework.javapoet.ClassName;
import org.springframework.messaging.handler.annotation.Header;

/** Tests an application that Spring has processed ahead of time. The application has no server. */
final class AheadOfTimeTest {

  record Order(String number) {}

  record Invoice(String number) {}

  /**
   * A listener whose method needs a reflection hint, because only its annotation shows that the
   * method is called.
   */
  static class Billing {
    @EscrowListener(topic = "orders", group = "billing", once = false)
    Invoice bill(Order order, @Header("KEYS") String key) {
      return new Invoice(order.number() + key);
    }
  }

  @Test
  @CompileWithForkedClassLoader
  void itsListenersAreFound() {
    TestGenerationContext generated = new TestGenerationContext();
    ClassName initializer;
    try (AnnotationConfigApplicationContext source = new AnnotationConfigApplicationContext()) {
      nowhere().applyTo(source);
      source.register(EscrowAutoConfiguration.class, Billing.class);
      initializer = new ApplicationContextAotGenerator().processAheadOfTime(source, generated);
    }
    generated.writeGeneratedContent();
    TestCompiler.forSystem()
        .with(generated)
        .compile(classes ->
            start(
                classes.getInstance(
                    ApplicationContextInitializer.class, initializer.canonicalName())));

    RuntimeHints hints = generated.getRuntimeHints();
    assertThat(reflection().onMethodInvocation(Billing.class, "bill")).accepts(hints);
    assertThat(reflection().onMethodInvocation(Order.class, "number")).accepts(hints);
    assertThat(reflection().onMethodInvocation(Invoice.class, "number")).accepts(hints);
  }

  @SuppressWarnings("unchecked")
  private static void start(ApplicationContextInitializer<?> initializer) {
    try (GenericApplicationContext application = new GenericApplicationContext()) {
      nowhere().applyTo(application);
      ((ApplicationContextInitializer<GenericApplicationContext>) initializer)
          .initialize(application);
      application.refresh();
      assertThat(application.getBean(EscrowListeners.class).problems())
          .singleElement()
          .asString()
          .contains("Billing#bill", "no server answers");
    }
  }

  private static TestPropertyValues nowhere() {
    return TestPropertyValues.of("escrowmq.client.servers=127.0.0.1:1");
  }
}
