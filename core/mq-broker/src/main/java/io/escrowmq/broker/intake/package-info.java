/** Moves what applications leave in tables of their databases into queues. */
@NullMarked
package io.escrowmq.broker.intake;

import org.jspecify.annotations.NullMarked;
