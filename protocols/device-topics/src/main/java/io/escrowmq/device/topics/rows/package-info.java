/**
 * What sessions keep in the store ({@code docs/formats/devices.md}), and the journal that writes it
 * in order. Start at {@code SessionRow} and {@code Journal}.
 */
@NullMarked
package io.escrowmq.device.topics.rows;

import org.jspecify.annotations.NullMarked;
