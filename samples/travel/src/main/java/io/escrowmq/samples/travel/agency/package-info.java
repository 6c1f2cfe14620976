/** Defines the saga, starts it for each trip, and hears of its end. */
@NullMarked
package io.escrowmq.samples.travel.agency;

import org.jspecify.annotations.NullMarked;
