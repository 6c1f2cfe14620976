/**
 * The command {@code ./mq demo --streams}: runs the fraud alert, kills it, and counts again. No
 * application needs any of this.
 */
@NullMarked
package io.escrowmq.samples.streams.demo;

import org.jspecify.annotations.NullMarked;
