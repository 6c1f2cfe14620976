package io.escrowmq.spring;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.springframework.beans.factory.annotation.Qualifier;

/**
 * Marks a bean of type {@link org.springframework.messaging.converter.MessageConverter} that
 * converts payloads of messages, sent and received. It is asked before the converters for bytes,
 * texts and JSON, and says null to what is not its business. Headers that it adds are sent along.
 */
@Documented
@Qualifier
@Retention(RetentionPolicy.RUNTIME)
@Target({ElementType.METHOD, ElementType.TYPE, ElementType.PARAMETER, ElementType.FIELD})
public @interface EscrowMessageConverter {}
