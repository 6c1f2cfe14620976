/**
 * The code that all routes of the REST API v1 share: route annotations, the caller and broker of a
 * request, errors, paging, and the merging of several brokers' responses.
 *
 * <p>The controllers are in one subpackage for each subject; start with {@code topics}. Every
 * controller calls the broker's services and translates the results. {@link
 * io.escrowmq.server.rest.ApiExceptionHandler} turns errors into problem+json with a stable {@code
 * code} and a {@code hint}. A request first passes the packages {@code guard} and {@code
 * forwarding}.
 */
@NullMarked
package io.escrowmq.server.rest;

import org.jspecify.annotations.NullMarked;
