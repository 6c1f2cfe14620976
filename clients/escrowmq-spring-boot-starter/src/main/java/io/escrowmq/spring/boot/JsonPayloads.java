package io.escrowmq.spring.boot;

import org.springframework.messaging.converter.MessageConverter;

/**
 * Converts payloads to and from JSON, with the mapper of the Spring Boot version in use. This is a
 * separate type because other libraries pick up every {@link MessageConverter} bean as their own.
 *
 * @param converter performs the conversion
 */
public record JsonPayloads(MessageConverter converter) {}
