/**
 * The command {@code ./mq demo --saga}: runs the four applications, kills them, and audits the
 * bookings. Applications need none of this code.
 */
@NullMarked
package io.escrowmq.samples.travel.demo;

import org.jspecify.annotations.NullMarked;
