/**
 * Record batches: up to 256 messages of one queue in one record, so that the server handles a batch
 * instead of each message. Start with {@link io.escrowmq.spi.storage.batch.RecordBatch}.
 */
@NullMarked
package io.escrowmq.spi.storage.batch;

import org.jspecify.annotations.NullMarked;
