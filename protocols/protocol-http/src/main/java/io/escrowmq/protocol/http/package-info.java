/**
 * Sending, consuming and transactions for any HTTP client, even plain {@code curl}.
 *
 * <p>Start at {@link io.escrowmq.protocol.http.HttpRoutes}, which lists the routes. {@link
 * io.escrowmq.protocol.http.HttpChannelInitializer} sets up each connection so that requests look
 * the same in both HTTP versions. {@link io.escrowmq.protocol.http.HttpRequestHandler} passes each
 * request to {@link io.escrowmq.protocol.http.RequestRouter} before its body is read, and then to
 * the route's handler.
 */
@NullMarked
package io.escrowmq.protocol.http;

import org.jspecify.annotations.NullMarked;
