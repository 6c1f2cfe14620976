/**
 * The client that an application's senders and listeners share, and its administrative requests.
 * Not part of the API.
 */
@NullMarked
package io.escrowmq.spring.internal.client;

import org.jspecify.annotations.NullMarked;
