package io.escrowmq.spring;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.springframework.beans.factory.annotation.Qualifier;

/**
 * Marks a {@link org.springframework.messaging.converter.MessageConverter} bean that converts the
 * payloads of sent and received messages. It is consulted before the converters for bytes, strings
 * and JSON, and must return null for payloads that it does not handle. Headers that it adds are
 * sent with the message.
 */
@Documented
@Qualifier
@Retention(RetentionPolicy.RUNTIME)
@Target({ElementType.METHOD, ElementType.TYPE, ElementType.PARAMETER, ElementType.FIELD})
public @interface EscrowMessageConverter {}
