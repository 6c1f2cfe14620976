/** Runs the sample's main method against a server. */
@NullMarked
package io.escrowmq.samples.openmessaging;

import org.jspecify.annotations.NullMarked;
