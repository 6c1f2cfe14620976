/** Serves the step book-hotel. */
@NullMarked
package io.escrowmq.samples.travel.hotel;

import org.jspecify.annotations.NullMarked;
