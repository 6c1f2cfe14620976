/** Defines the saga, starts it for each trip, and records its result. */
@NullMarked
package io.escrowmq.samples.travel.agency;

import org.jspecify.annotations.NullMarked;
