package io.escrowmq.spi.storage.copy;

import io.escrowmq.spi.storage.Internal;

/**
 * The statistics of a copy or comparison of two stores: how much data of each kind was processed.
 *
 * @param queues the queues whose next offset is not 0
 * @param messages the visible messages
 * @param messageBytes the total size of the visible messages
 * @param holds the held messages
 * @param decisions the retained decisions about holds
 * @param rows the table rows
 */
@Internal
public record CopyFigures(
    long queues, long messages, long messageBytes, long holds, long decisions, long rows) {}
