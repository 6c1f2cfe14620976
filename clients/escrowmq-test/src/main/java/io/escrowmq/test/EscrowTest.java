package io.escrowmq.test;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Inherited;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Gives a test class a running server. In a test with Spring Boot the application is connected to
 * it by itself, and server and application context live equally long; else the server is there for
 * one class. Tests get it as a parameter of type {@link EscrowServer}, its clock as {@link
 * TestClock}.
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
