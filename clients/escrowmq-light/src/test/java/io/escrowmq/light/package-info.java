/**
 * The light client against scripted servers, and its parsers. {@code crash-tests} and {@code
 * client-tests/protocols} run it against real ones.
 */
package io.escrowmq.light;
