/**
 * Fixed scenarios for the checkpoints of consumers, with the library and a broker on one thread.
 */
@NullMarked
package io.escrowmq.checkpoints;

import org.jspecify.annotations.NullMarked;
