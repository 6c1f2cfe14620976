/**
 * Delivers the messages of a topic to a web hook, an HTTP function or a database table. Start with
 * {@link io.escrowmq.job.worker.delivery.DeliveryConsumer}.
 */
@NullMarked
package io.escrowmq.job.worker.delivery;

import org.jspecify.annotations.NullMarked;
