/** Serves the step take-payment. */
@NullMarked
package io.escrowmq.samples.travel.payments;

import org.jspecify.annotations.NullMarked;
