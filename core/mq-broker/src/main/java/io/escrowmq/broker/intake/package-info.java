/** Moves the rows that applications insert into intake tables in their databases into queues. */
@NullMarked
package io.escrowmq.broker.intake;

import org.jspecify.annotations.NullMarked;
