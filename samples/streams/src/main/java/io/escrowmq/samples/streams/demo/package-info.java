/**
 * The command {@code ./mq demo --streams}: runs the fraud alert application, kills it, and verifies
 * the alerts. Applications need none of this code.
 */
@NullMarked
package io.escrowmq.samples.streams.demo;

import org.jspecify.annotations.NullMarked;
