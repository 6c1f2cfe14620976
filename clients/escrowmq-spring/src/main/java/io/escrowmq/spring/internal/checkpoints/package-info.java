/** Connects the transactions of listeners and saga steps to their checkpoints. */
@NullMarked
package io.escrowmq.spring.internal.checkpoints;

import org.jspecify.annotations.NullMarked;
