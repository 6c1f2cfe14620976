/**
 * The rows in which sessions are persisted ({@code docs/internals/formats/devices.md}), and the
 * writer that stores them in order. Start at {@code SessionRow} and {@link SessionWriter}.
 */
@NullMarked
package io.escrowmq.device.topics.rows;

import org.jspecify.annotations.NullMarked;
