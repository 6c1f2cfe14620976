/**
 * The parts of stream operators that work on serialized keys and values, and the remote and
 * in-memory brokers that an instance uses. Not part of the API. The operators in {@code
 * io.escrowmq.streams} add the application's formats and functions.
 */
@NullMarked
package io.escrowmq.streams.internal;

import org.jspecify.annotations.NullMarked;
