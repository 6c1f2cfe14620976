/** How far groups have come in their queues. */
@NullMarked
package io.escrowmq.broker.offsets;

import org.jspecify.annotations.NullMarked;
