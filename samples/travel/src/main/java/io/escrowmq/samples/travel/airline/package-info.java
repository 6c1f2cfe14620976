/** Serves the step book-flight. */
@NullMarked
package io.escrowmq.samples.travel.airline;

import org.jspecify.annotations.NullMarked;
