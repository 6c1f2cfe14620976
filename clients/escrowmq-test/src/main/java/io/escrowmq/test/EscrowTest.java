package io.escrowmq.test;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Inherited;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Provides a test class with a running server. In a Spring Boot test, the application is connected
 * automatically, and the server lives as long as the application context. Otherwise the server
 * lives for one test class. Tests receive the server as a parameter of type {@link EscrowServer},
 * and its clock as {@link TestClock}.
 *
 * <p>A {@code @Nested} class uses the server of its enclosing class, unless it has this annotation
 * or another Spring configuration. A test slice such as {@code @DataJpaTest} gets the starter's
 * beans.
 *
 * <p>In a Spring Boot test, the store is disposable, unless the server's setting {@code
 * escrowmq.disposable} is false.
 */
@Documented
@Inherited
@Target(ElementType.TYPE)
@Retention(RetentionPolicy.RUNTIME)
@ExtendWith(EscrowExtension.class)
public @interface EscrowTest {

  /** Settings of the server, for example {@code "escrowmq.topics.auto-create=false"}. */
  String[] settings() default {};
}
