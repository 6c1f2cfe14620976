/** The journal against real databases. */
@NullMarked
package io.escrowmq.journal;

import org.jspecify.annotations.NullMarked;
