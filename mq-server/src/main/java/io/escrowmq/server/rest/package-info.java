/**
 * The REST API v1: topics, groups, messages and the state of the server, for operators and the
 * command line client.
 *
 * <p>Start at {@link io.escrowmq.server.rest.TopicController}. Every controller calls the broker's
 * services and translates the results. {@link io.escrowmq.server.rest.ApiExceptionHandler} turns
 * errors into problem+json with a stable {@code code} and a {@code hint}. The package {@code guard}
 * has the checks that a request passes first.
 */
@NullMarked
package io.escrowmq.server.rest;

import org.jspecify.annotations.NullMarked;
