/** Consumer offsets: the progress of each group in its queues. */
@NullMarked
package io.escrowmq.broker.offsets;

import org.jspecify.annotations.NullMarked;
