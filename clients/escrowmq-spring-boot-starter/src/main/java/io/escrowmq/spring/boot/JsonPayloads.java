package io.escrowmq.spring.boot;

import org.springframework.messaging.converter.MessageConverter;

/**
 * Makes JSON of payloads, and reads it, with the mapper that the version of Spring Boot has. A type
 * of its own, because other libraries take every bean that is a {@link MessageConverter} for
 * theirs.
 *
 * @param converter does it
 */
public record JsonPayloads(MessageConverter converter) {}
