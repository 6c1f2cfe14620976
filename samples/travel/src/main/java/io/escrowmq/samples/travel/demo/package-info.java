/**
 * The command {@code ./mq demo --saga}: runs the four applications, kills them, and counts. No
 * application needs any of this.
 */
@NullMarked
package io.escrowmq.samples.travel.demo;

import org.jspecify.annotations.NullMarked;
